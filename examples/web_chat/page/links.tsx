import type { JSX } from "preact";

// Only http and https, and no invisible characters, which could make a link read as another.
const LINK = /\b(https?:\/\/[^\s<>"\p{C}]{1,2000})/iu;

/** Leaves out the punctuation of the sentence around a link. */
function trimmed(link: string): string {
  let unopened = link.split(")").length - link.split("(").length;
  let end = link.length;
  while (".,;:!?'".includes(link[end - 1]!) || (link[end - 1] === ")" && unopened-- > 0)) end--;
  return link.slice(0, end);
}

/** There are no previews: fetching one would reveal the link, and the reader, to a server. */
export function LinkedText({ text }: { text: string }): JSX.Element {
  const parts = text.split(LINK).map((part, index) => {
    if (index % 2 === 0) return part;
    const link = trimmed(part);
    return <><a href={link} dir="ltr" target="_blank" rel="noopener noreferrer">{link}</a>{part.slice(link.length)}</>;
  });
  return <bdi class="text">{parts}</bdi>;
}
