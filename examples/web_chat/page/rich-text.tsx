import type { JSX } from "preact";

// Only http and https, and no invisible characters, which could make a link read as another.
const LINK = /\b(https?:\/\/[^\s<>"\p{C}]{1,2000})/iu;
const MENTION = /(?<![^\s(])(@[\p{L}\p{M}\p{N}_-]+)/u;

/** Leaves out the punctuation of the sentence around a link. */
function trimmed(link: string): string {
  let unopened = link.split(")").length - link.split("(").length;
  let end = link.length;
  while (".,;:!?'".includes(link[end - 1]!) || (link[end - 1] === ")" && unopened-- > 0)) end--;
  return link.slice(0, end);
}

function withMentions(text: string): (string | JSX.Element)[] {
  return text.split(MENTION).map((part, index) => (index % 2 === 0 ? part : <bdi class="mention">{part}</bdi>));
}

/** There are no previews: fetching one would reveal the link, and the reader, to a server. */
export function RichText({ text }: { text: string }): JSX.Element {
  const parts = text.split(LINK).map((part, index) => {
    if (index % 2 === 0) return withMentions(part);
    const link = trimmed(part);
    return <><a href={link} dir="ltr" target="_blank" rel="noopener noreferrer">{link}</a>{part.slice(link.length)}</>;
  });
  return <span class="text">{parts}</span>;
}
