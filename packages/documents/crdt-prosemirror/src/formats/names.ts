/** The names that prosemirror-schema-basic, -list, -tables, -markdown and Tiptap give to each kind of node and mark. */
const names = {
  paragraph: ["paragraph"],
  heading: ["heading"],
  quote: ["blockquote"],
  codeBlock: ["code_block", "codeBlock"],
  rule: ["horizontal_rule", "horizontalRule"],
  bulletList: ["bullet_list", "bulletList"],
  orderedList: ["ordered_list", "orderedList"],
  item: ["list_item", "listItem"],
  taskList: ["task_list", "taskList"],
  taskItem: ["task_item", "taskItem"],
  table: ["table"],
  row: ["table_row", "tableRow"],
  cell: ["table_cell", "tableCell"],
  header: ["table_header", "tableHeader"],
  image: ["image"],
  break: ["hard_break", "hardBreak"],
  strong: ["strong", "bold"],
  emphasis: ["em", "italic"],
  strike: ["strike", "strikethrough"],
  underline: ["underline"],
  subscript: ["subscript"],
  superscript: ["superscript"],
  highlight: ["highlight"],
  code: ["code"],
  link: ["link"],
} as const;

export type Kind = keyof typeof names;

const kinds = new Map<string, Kind>(
  Object.entries(names).flatMap(([kind, all]) => all.map((name) => [name, kind as Kind] as const)),
);

/** Returns the kind of a node type or mark type, or undefined if its name is not a well-known one. */
export function kindOf({ name }: { readonly name: string }): Kind | undefined {
  return kinds.get(name);
}

/** The HTML tags of each kind. The first one is written, and all are read. */
export const tags: Readonly<Record<Kind, readonly string[]>> = {
  paragraph: ["p"],
  heading: ["h1", "h2", "h3", "h4", "h5", "h6"],
  quote: ["blockquote"],
  codeBlock: ["pre"],
  rule: ["hr"],
  bulletList: ["ul"],
  orderedList: ["ol"],
  item: ["li"],
  taskList: ["ul"],
  taskItem: ["li"],
  table: ["table"],
  row: ["tr"],
  cell: ["td"],
  header: ["th"],
  image: ["img"],
  break: ["br"],
  strong: ["strong", "b"],
  emphasis: ["em", "i"],
  strike: ["s", "del", "strike"],
  underline: ["u"],
  subscript: ["sub"],
  superscript: ["sup"],
  highlight: ["mark"],
  code: ["code"],
  link: ["a"],
};
