# For the transcripts of chat logs, beside world.sh.
# shellcheck shell=bash

# said CONVERSATION SENDER SECOND TEXT [MORE]: a line of a log, at that second of 2024-05-01.
said() {
    printf '{"conversation":"%s","sender":"%s","ts_ms":%d,"text":"%s"%s}\n' \
        "$1" "$2" $((1714521600000 + $3 * 1000)) "$4" "${5:+,$5}"
}

# texts CONVERSATION: all that is stored there, in its order.
texts() { command columba export "$1" | gojq -r '.text // empty' | xargs; }

# id_of CONVERSATION TEXT
id_of() { command columba export "$1" | gojq -r "select(.text == \"$2\").id"; }

# fewer COMMAND…: shows of many lines the first, and the last four with their numbers.
fewer() {
    "$@" >shown
    local code=$?
    head -n 1 shown
    grep -n '' shown | tail -n 4
    return $code
}

# bars ARGUMENT…: the last state of each bar that columba draws on a terminal, and what stays there.
bars() {
    script -qec "columba $*" /dev/null </dev/null | perl -0777 -ne '
        my (@labels, %last);
        while (s/\r([a-z ]+) (\[.{30}\] \d+\/\d+|\d+)  \d+\/s\e\[K(?=\r)//) {
            push @labels, $1 unless $last{$1};
            $last{$1} = $2;
        }
        print map("$_ $last{$_}\n", @labels), s/\r\e\[K|\r(?=\n)//gr'
}
