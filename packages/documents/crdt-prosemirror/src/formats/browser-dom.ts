/** Parses HTML into a document that runs no scripts and loads nothing. */
export function parseHtml(html: string): Document {
  return new DOMParser().parseFromString(html, "text/html");
}
