/** Removes the formatter's alignment of tables. */
const plain = (text: string): string =>
  text
    .replaceAll(/-{2,}(?!\w)/g, "--")
    .replaceAll(/\s+/g, " ")
    .trim();

/** Renews the text between each `<!-- KIND: NAME -->` and `<!-- /KIND -->` of a page, unless only its alignment differs. */
export async function renewSections(
  page: string,
  kind: string,
  render: (name: string) => string | Promise<string>,
): Promise<string> {
  const marked = new RegExp(`(<!-- ${kind}: (.+?) -->\\n)([\\s\\S]*?)(<!-- /${kind} -->)`, "g");
  let renewed = page;
  for (const [whole, begin, name, body, end] of page.matchAll(marked)) {
    const rendered = await render(name!);
    if (plain(body!) !== plain(rendered)) renewed = renewed.replace(whole, () => begin + rendered + end);
  }
  return renewed;
}
