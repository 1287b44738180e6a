import type { Attributes } from "@coterie/crdt";
import { type Attrs, Fragment, Mark, Node, type NodeType, type Schema } from "prosemirror-model";
import type { Block } from "../blocks/block.ts";
import {
  blockEndOf,
  type Container,
  formatOf,
  hasRemovalMark,
  inlinePieces,
  isWhole,
  type Leaf,
  leavesOf,
  lengthOf,
  lineBreak,
  marksOf,
  nodeName,
  object,
  type Piece,
  removalMarks,
  withAttributes,
} from "../blocks/block-text.ts";
import { isEqual } from "../equal.ts";
import { type Match, type Matches, mergeAdjacent } from "../matches.ts";
import { evenRows } from "./tables.ts";

/** An editor block as text. */
export interface BlockSource {
  /** The visible characters. Empty for a block that exists only because the schema requires it. */
  readonly pieces: readonly Piece[];
  readonly length: number;
  readonly hasEnd: boolean;
  /** False if the editor does not show all of the block's text. */
  readonly isWhole: boolean;
  /** For stray text, the marks that keep it in its own block. */
  readonly strayMarks?: Attributes;
  /** Container ids; undefined for containers that exist only because the schema requires them. */
  readonly ids: readonly (string | undefined)[];
}

/** A document read from a text, and how its characters match the text. */
export interface RenderedDocument {
  readonly document: Node;
  readonly leaves: readonly Leaf[];
  readonly sources: readonly BlockSource[];
  readonly matches: Matches;
  readonly textLength: number;
}

/** Converts an editor block to text. `ids` are the ids of its containers. */
export function sourceOf(leaf: Leaf, ids: readonly string[], defaultType: string): BlockSource {
  const pieces = [...inlinePieces(leaf.node), blockEndOf(formatOf(leaf, ids), defaultType)];
  return { pieces, length: lengthOf(pieces), hasEnd: true, isWhole: isWhole(leaf.node), ids };
}

type ShownPieces = Pick<BlockSource, "pieces" | "isWhole" | "strayMarks">;

/** The visible ranges of a block. */
type Parts = readonly (readonly [from: number, to: number])[];

/**
 * Converts a rich text to a document that is valid for a schema. After conflicting changes, the schema may require additional
 * nodes. They are added here but never written to the text, because each replica would write its own copy.
 */
export class DocumentReader {
  readonly #schema: Schema;
  /** The type of blocks without a stored type. */
  readonly defaultType: NodeType;
  /** The node of each block, and its visible text. */
  readonly #nodes: WeakMap<Block, Node> = new WeakMap();
  readonly #known: WeakMap<Block, ShownPieces> = new WeakMap();
  /** The visible ranges of blocks that are not completely visible. */
  readonly #parts: WeakMap<Block, Parts> = new WeakMap();
  readonly #split: WeakMap<Block, readonly Block[]> = new WeakMap();
  /** For a default block that replaces a block that does not fit, that block. */
  readonly #originals: WeakMap<Node, Node> = new WeakMap();
  /** Container ids by node. */
  readonly #ids: WeakMap<Node, string> = new WeakMap();
  /** For each block of the document, the block of the text that it shows. */
  #shown: (Block | undefined)[] = [];

  constructor(schema: Schema) {
    this.#schema = schema;
    const defaultType = schema.topNodeType.contentMatch.defaultType;
    this.defaultType = defaultType?.isTextblock
      ? defaultType
      : Object.values(schema.nodes).find((type) => type.isTextblock && type !== schema.topNodeType)!;
  }

  read(stored: readonly Block[]): RenderedDocument {
    const blocks = this.#withTextBlocks(stored);
    const { topNodeType } = this.#schema;
    const document = topNodeType.create(
      null,
      this.#fitContent(topNodeType, this.#children(blocks.filter(isShown), 0)),
    );
    const leaves = leavesOf(document);
    const matches: Match[] = [];
    let [next, shown, text] = [0, 0, 0];
    this.#shown = [];
    const sources = leaves.map((leaf): BlockSource => {
      const ids = leaf.path.map(({ node }) => this.#ids.get(node));
      const original = this.#originals.get(leaf.node);
      const at = this.#find(blocks, next, original ?? leaf.node);
      const block = blocks[at];
      this.#shown.push(original ? undefined : block);
      if (block === undefined) return { pieces: [], length: 0, hasEnd: false, isWhole: true, ids };
      // Skips the text of blocks that the document does not show.
      for (; next < at; next++) text += blocks[next]!.length;
      next = at + 1;
      const { hasEnd } = block;
      const inner = block.length - Number(hasEnd);
      const begin = shown;
      for (const [from, to] of this.#parts.get(block) ?? [[0, inner]]) {
        matches.push({ shown, text: text + from, length: to - from });
        shown += to - from;
      }
      if (hasEnd) matches.push({ shown: shown++, text: text + inner, length: 1 });
      text += block.length;
      return { length: shown - begin, hasEnd, ...this.#pieces(leaf, block, ids), ids };
    });
    const textLength = blocks.reduce((sum, { length }) => sum + length, 0);
    return { document, leaves, sources, matches: mergeAdjacent(matches), textLength };
  }

  /**
   * After concurrent changes, there may be text in a block that cannot hold text, such as a horizontal rule. The text is shown
   * as a block without an end before that block.
   */
  #withTextBlocks(stored: readonly Block[]): Block[] {
    const blocks: Block[] = [];
    for (const block of stored.some(({ parts }) => parts)
      ? stored.flatMap((one) => one.parts ?? one)
      : stored) {
      const { pieces, format, length, hasEnd } = block;
      if (pieces.length === 0 || block.hiddenBy || this.#typeOf(format.type)?.inlineContent !== false) {
        blocks.push(block);
        continue;
      }
      const own = { type: this.defaultType.name, ...(format.in && { in: format.in }) };
      const parts = this.#split.get(block) ?? [
        { ...block, format: own, length: length - Number(hasEnd), hasEnd: false },
        ...(hasEnd ? [{ pieces: [], format, length: 1, hasEnd }] : []),
      ];
      this.#split.set(block, parts);
      blocks.push(...parts);
    }
    return blocks;
  }

  #find(blocks: readonly Block[], from: number, node: Node): number {
    for (let at = from; at < blocks.length; at++) if (this.#nodes.get(blocks[at]!) === node) return at;
    return blocks.length;
  }

  /** Uses the editor's own nodes for these blocks from now on, which makes later comparisons fast. */
  adopt(leaves: readonly Leaf[]): void {
    for (const [index, { node }] of leaves.entries()) {
      const block = this.#shown[index];
      if (block !== undefined) this.#nodes.set(block, node);
    }
  }

  #pieces(leaf: Leaf, block: Block, ids: BlockSource["ids"]): ShownPieces {
    const isPlain = ids.length === 0 && !this.#originals.has(leaf.node);
    const known = isPlain ? this.#known.get(block) : undefined;
    if (known !== undefined) return known;
    const pieces = shownPieces(leaf, block, ids, this.defaultType.name);
    if (isPlain) this.#known.set(block, pieces);
    return pieces;
  }

  #children(blocks: readonly Block[], depth: number): Node[] {
    const children: Node[] = [];
    for (let from = 0; from < blocks.length;) {
      const block = blocks[from]!;
      const container = block.format.in?.[depth];
      let to = from + 1;
      if (container === undefined) children.push(this.#leaf(block));
      else {
        while (to < blocks.length && blocks[to]!.format.in?.[depth]?.id === container.id) to++;
        children.push(...this.#container(container, this.#children(blocks.slice(from, to), depth + 1)));
      }
      from = to;
    }
    return children;
  }

  /** Creates a container. If its type is unknown, only its children are shown. */
  #container(container: Container, children: readonly Node[]): readonly Node[] {
    const type = this.#typeOf(container.type);
    if (type === undefined || type.isLeaf || type.inlineContent) return children;
    const content = type.spec.tableRole === "table" ? evenRows(children, this.#ids) : children;
    const node = this.#createNode(type, container, this.#fitContent(type, content));
    if (node === undefined) return children;
    this.#ids.set(node, container.id);
    return [node];
  }

  #leaf(block: Block): Node {
    const known = this.#nodes.get(block);
    if (known !== undefined) return known;
    const type = this.#typeOf(block.format.type) ?? this.defaultType;
    const content = (of: NodeType): Fragment =>
      of.inlineContent ? this.#inline(of, block) : this.#fitContent(of, []);
    const node =
      (type.isInline ? undefined : this.#createNode(type, block.format, content(type))) ??
      this.defaultType.create(null, content(this.defaultType));
    this.#nodes.set(block, node);
    return node;
  }

  #typeOf(name: string): NodeType | undefined {
    return Object.hasOwn(this.#schema.nodes, name) ? this.#schema.nodes[name] : undefined;
  }

  #createNode(
    type: NodeType,
    { attrs, marks }: { readonly attrs?: Attrs; readonly marks?: readonly unknown[] },
    content: Fragment,
  ): Node | undefined {
    try {
      return type.create(
        attrs,
        content,
        marks?.map((mark) => Mark.fromJSON(this.#schema, mark)),
      );
    } catch {
      return undefined;
    }
  }

  #inline(type: NodeType, block: Block): Fragment {
    const nodes: Node[] = [];
    const parts: [from: number, to: number][] = [];
    let at = 0;
    const put = (node: Node | undefined, length: number): void => {
      if (node !== undefined && type.contentMatch.matchType(node.type) !== null) {
        nodes.push(node);
        if (parts.at(-1)?.[1] === at) parts.at(-1)![1] += length;
        else parts.push([at, at + length]);
      }
      at += length;
    };
    for (const piece of block.pieces) {
      const { insert, attributes } = piece;
      const marks = type.allowedMarks(Mark.setFrom(marksOf(this.#schema, attributes)));
      const node = attributes[nodeName];
      if (block.hidden?.has(piece)) put(undefined, insert.length);
      else if (node === undefined)
        put(this.#schema.text(insert.replaceAll(lineBreak, "\n"), marks), insert.length);
      else
        for (const character of insert)
          put(
            character === object ? this.#object(node, marks) : this.#schema.text(character, marks),
            character.length,
          );
    }
    if (parts.length === 1 && parts[0]![0] === 0 && parts[0]![1] === at) this.#parts.delete(block);
    else this.#parts.set(block, parts);
    return Fragment.from(nodes);
  }

  #object(json: unknown, marks: readonly Mark[]): Node | undefined {
    try {
      const node = Node.fromJSON(this.#schema, json);
      node.check();
      return node.isInline && !node.isText ? node.mark(marks) : undefined;
    } catch {
      return undefined;
    }
  }

  /**
   * Makes children valid for a node type: adds required nodes, and wraps children if necessary. If a child still does not fit,
   * its blocks are shown without it, or its text in a default block.
   */
  #fitContent(type: NodeType, children: readonly Node[]): Fragment {
    const content: Node[] = [];
    let match = type.contentMatch;
    const add = (child: Node): void => {
      const filler = match.matchType(child.type) ? Fragment.empty : match.fillBefore(Fragment.from(child));
      const wrapping = filler ? [] : (match.findWrapping(child.type) ?? match.findWrapping(this.defaultType));
      const whole = wrapping?.reduceRight<Node | null>(
        (inner, outer) => inner && outer.createAndFill(null, inner),
        child,
      );
      const next = whole && match.matchFragment(filler ?? Fragment.empty)?.matchType(whole.type);
      if (next) {
        content.push(...(filler?.content ?? []), whole);
        match = next;
      } else if (!child.inlineContent) child.forEach(add);
      else if (child.type !== this.defaultType && this.defaultType.validContent(child.content)) {
        const plain = this.defaultType.create(null, child.content);
        this.#originals.set(plain, child);
        add(plain);
      }
    };
    children.forEach(add);
    return Fragment.from([...content, ...(match.fillBefore(Fragment.empty, true)?.content ?? [])]);
  }
}

function isShown({ pieces, hasEnd, hidden, hiddenBy }: Block): boolean {
  return hiddenBy === undefined && (hasEnd || !pieces.every((piece) => hidden?.has(piece)));
}

function shownPieces(
  leaf: Leaf,
  { pieces, format: at, hasEnd, isStray, hidden }: Block,
  ids: readonly (string | undefined)[],
  defaultType: string,
): ShownPieces {
  // The editor's blocks never have these marks, so an edit that gives stray text an end removes them.
  const marked = pieces.filter((piece) => hasRemovalMark(piece) && !hidden?.has(piece));
  const marks: Attributes = Object.assign({}, ...marked.map(({ attributes }) => removalMarks(attributes)));
  const inline = marked.length > 0 ? withAttributes(inlinePieces(leaf.node), marks) : inlinePieces(leaf.node);
  if (!hasEnd)
    return { pieces: inline, isWhole: isEqual(inline, pieces), ...(isStray && { strayMarks: marks }) };
  const end = blockEndOf(formatOf(leaf, ids as readonly string[]), defaultType);
  return {
    pieces: [...inline, end],
    isWhole: isEqual(inline, pieces) && isEqual(end, blockEndOf(at, defaultType)),
  };
}
