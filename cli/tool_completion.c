/*
 * `PROGRAM completion bash|zsh`: a completion script made from the command and option tables.
 *
 * One function body serves both shells. It finds the command among the words before the cursor and
 * lists what may follow; anything else, such as an option's value, completes as a file name.
 */
#include <stdio.h>
#include <string.h>

#include "cli/tool.h"

struct shell {
    const char *name;
    const char *head; /* sets the array `before`, and the words `current` and `previous` */
    const char *tail; /* completes `current` from `offer`, or as a file if that is empty */
};

static const struct shell shells[] = {
    {"bash", "    local before=(\"${COMP_WORDS[@]:1:COMP_CWORD-1}\") current=$2 previous=$3\n",
     "    mapfile -t COMPREPLY < <(compgen -W \"$offer\" -- \"$current\")\n"},
    {"zsh",
     "    local -a before=(\"${(@)words[2,CURRENT-1]}\")\n"
     "    local current=$PREFIX previous=${words[CURRENT-1]}\n",
     "    if [[ -n $offer ]]; then compadd -- ${=offer}; else _files; fi\n"},
};

static const char choice[] = "    if [[ $current == -* ]]; then\n"
                             "        offer=\"$flags $valued\"\n"
                             "    elif [[ \" $valued \" == *\" $previous \"* ]]; then\n"
                             "        offer=\n"
                             "    elif [[ -z $command ]]; then\n"
                             "        offer=$commands\n"
                             "    else\n"
                             "        offer=$subcommands\n"
                             "    fi\n";

static void print_names(const char *variable, const struct poptOption *options, bool with_value)
{
    printf("            %s+='", variable);
    for (; options && options->longName; options++) {
        if (!(options->argInfo & POPT_ARGFLAG_DOC_HIDDEN) &&
            (options->argDescrip != NULL) == with_value) {
            printf(" --%s", options->longName);
        }
    }
    puts("'");
}

static void print_options(const struct poptOption *options)
{
    print_names("flags", options, false);
    print_names("valued", options, true);
}

static void print_case(const struct tool *tool, const struct tool_command *command)
{
    char name[TOOL_NAME_BYTES];
    const char *cursor = NULL;
    printf("        :%s)\n            command=$word subcommands='", command->name);
    while (tool_subcommand_next(command->usage, &cursor, name)) {
        printf(" %s", name);
    }
    puts("'");
    tool_options_visit(tool, command, print_options);
    puts("            ;;");
}

static void print_function(struct tool *tool, const struct shell *shell)
{
    struct poptOption globals[TOOL_GLOBAL_OPTIONS];
    tool_global_options(tool, globals);
    printf("_%s() {\n%s", tool->program, shell->head);
    printf("    local word last='' command='' subcommands='' flags='' valued='' offer\n"
           "    local commands='");
    for (const struct tool_command *command = tool->commands; command->name; command++) {
        printf(" %s", command->name);
    }
    puts("'");
    print_options(globals);
    puts("    for word in \"${before[@]}\"; do\n"
         "        if [[ $last == = || -n $last && \" $valued \" == *\" $last \"* ]]; then\n"
         "            last=$word\n"
         "            continue\n"
         "        fi\n"
         "        last=$word\n"
         "        [[ \" $subcommands \" != *\" $word \"* ]] || subcommands=\n"
         "        case $command:$word in");
    for (const struct tool_command *command = tool->commands; command->name; command++) {
        print_case(tool, command);
    }
    printf("        esac\n    done\n%s%s}\n", choice, shell->tail);
}

enum tool_exit tool_completion_command(struct tool *tool, int argc, const char **argv)
{
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, NULL, 1, 1, &result)) {
        return result;
    }
    const char *program = tool->program;
    if (tool->is_json) {
        return tool_wrong(tool, "completion prints a script and has no JSON output");
    }
    if (strcmp(tool->arguments[0], shells[0].name) == 0) {
        print_function(tool, &shells[0]);
        printf("complete -o default -F _%s %s\n", program, program);
    } else if (strcmp(tool->arguments[0], shells[1].name) == 0) {
        printf("#compdef %s\n", program);
        print_function(tool, &shells[1]);
        /* Autoloaded, the file is the function's first call; sourced, it only registers. */
        printf("if [[ ${funcstack[1]} == _%s ]]; then _%s; else compdef _%s %s; fi\n", program,
               program, program, program);
    } else {
        return tool_wrong(tool, "unknown shell '%s': use bash or zsh", tool->arguments[0]);
    }
    return TOOL_DONE;
}
