import type { Attributes, FormattedText } from "@coterie/crdt";
import type { Attrs, Mark, Node, Schema } from "prosemirror-model";

/** A run of characters with the same formatting. */
export type Piece = FormattedText;

export function lengthOf(pieces: readonly Piece[]): number {
  return pieces.reduce((length, { insert }) => length + insert.length, 0);
}

/** The character that ends a block. Its formatting holds the block's type, except for plain default blocks. */
export const blockEnd = "\n";
/** A line break within a block. */
export const lineBreak = "\u2028";
/** Stands for an inline node. The character's formatting holds the node itself. */
export const object = "\ufffc";
/** Formatting names for block ends and inline nodes. A schema's marks must not use these names. */
export const blockName = "_block";
export const nodeName = "_node";
/** Begins the formatting names for the places of removed blocks. Each has its own name, so that none hides another. */
export const removedPrefix = "_removed:";

/** Returns the marks of removed blocks among some attributes. */
export function removalMarks(attributes: Attributes): Attributes {
  return Object.fromEntries(Object.entries(attributes).filter(([name]) => name.startsWith(removedPrefix)));
}

export function hasRemovalMark({ attributes }: Pick<Piece, "attributes">): boolean {
  for (const name in attributes) if (name.startsWith(removedPrefix)) return true;
  return false;
}

export function withAttributes(pieces: readonly Piece[], added: Attributes): Piece[] {
  return pieces.map(({ insert, attributes }) => ({ insert, attributes: { ...attributes, ...added } }));
}

export interface Markup {
  readonly type: string;
  readonly attrs?: Attrs;
  readonly marks?: readonly unknown[];
}

/** A list, list item or quote. The id distinguishes adjacent containers of the same type. */
export interface Container extends Markup {
  readonly id: string;
}

/** The formatting of a block's end: the block's type, and its containers from the outermost to the innermost. */
export interface BlockFormat extends Markup {
  readonly in?: readonly Container[];
}

interface Located {
  readonly node: Node;
  readonly pos: number;
}

/** A block that contains no other blocks, with its position and ancestors. */
export interface Leaf extends Located {
  readonly path: readonly Located[];
}

/** Returns a document's leaf blocks in order. */
export function leavesOf(document: Node): Leaf[] {
  const leaves: Leaf[] = [];
  const walk = (parent: Node, start: number, path: readonly Located[]): void =>
    parent.forEach((node, offset) => {
      const pos = start + offset;
      if (node.inlineContent || node.childCount === 0) leaves.push({ node, pos, path });
      else walk(node, pos + 1, [...path, { node, pos }]);
    });
  walk(document, 0, []);
  return leaves;
}

function markupOf({ type, attrs, marks }: Node): Markup {
  return {
    type: type.name,
    ...(Object.keys(attrs).length > 0 ? { attrs } : {}),
    ...(marks.length > 0 ? { marks: marks.map((mark) => mark.toJSON() as unknown) } : {}),
  };
}

/** `ids` are the ids of the block's containers. */
export function formatOf({ node, path }: Leaf, ids: readonly string[]): BlockFormat {
  const around = path.map((one, depth) => ({ ...markupOf(one.node), id: ids[depth]! }));
  return { ...markupOf(node), ...(around.length > 0 ? { in: around } : {}) };
}

/** Returns the character that ends a block, with the block's format. */
export function blockEndOf(at: BlockFormat, defaultType: string): Piece {
  const isDefault = at.type === defaultType && Object.keys(at).length === 1;
  return { insert: blockEnd, attributes: isDefault ? {} : { [blockName]: at } };
}

/** Reads a block's format from the formatting of its end. */
export function readFormat({ [blockName]: at }: Attributes, defaultType: string): BlockFormat {
  return typeof at === "object" && at !== null ? (at as BlockFormat) : { type: defaultType };
}

/** Returns a block's inline content as text, without the block's end. */
export function inlinePieces(block: Node): Piece[] {
  const pieces: Piece[] = [];
  if (!block.inlineContent) return pieces;
  block.forEach((node) => {
    const attributes = attributesOf(node.marks);
    if (node.isText)
      pieces.push({ insert: node.text!.toWellFormed().replaceAll(blockEnd, lineBreak), attributes });
    else {
      const { marks: _, ...whole } = node.toJSON() as Record<string, unknown>;
      pieces.push({ insert: object, attributes: { ...attributes, [nodeName]: whole } });
    }
  });
  return pieces;
}

/** Whether a text can hold all of a block's characters. Unpaired surrogates are invalid, and U+2028 means a line break. */
export function isWhole(block: Node): boolean {
  let isFine = true;
  block.forEach((node) => {
    if (node.text !== undefined && (!node.text.isWellFormed() || node.text.includes(lineBreak)))
      isFine = false;
  });
  return isFine;
}

export function attributesOf(marks: readonly Mark[]): Attributes {
  const attributes: Record<string, unknown> = {};
  for (const { type, attrs } of marks) {
    // If marks of one type may overlap, each set of attributes needs its own name.
    const name = type.excludes(type) ? type.name : `${type.name}:${digest(JSON.stringify(attrs))}`;
    attributes[name] = Object.keys(attrs).length > 0 ? attrs : true;
  }
  return attributes;
}

/** An FNV-1a hash. It must never change, because stored mark names contain it. */
function digest(text: string): string {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return (hash >>> 0).toString(36);
}

/** Converts formatting to marks. Omits marks that the schema does not know. */
export function marksOf(schema: Schema, attributes: Attributes): Mark[] {
  return Object.entries(attributes).flatMap(([name, value]) => {
    const type = name.split(":")[0]!;
    if (!Object.hasOwn(schema.marks, type)) return [];
    try {
      return [schema.marks[type]!.create(value === true ? null : (value as Attrs))];
    } catch {
      return [];
    }
  });
}
