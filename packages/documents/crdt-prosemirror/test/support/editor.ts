import {
  baseKeymap,
  joinBackward,
  lift,
  setBlockType,
  splitBlock,
  toggleMark,
  wrapIn,
} from "prosemirror-commands";
import { type Node, Schema } from "prosemirror-model";
import { schema as basic } from "prosemirror-schema-basic";
import { addListNodes, liftListItem, sinkListItem, splitListItem, wrapInList } from "prosemirror-schema-list";
import {
  type Command,
  EditorState,
  type Plugin,
  type PluginView,
  TextSelection,
  type Transaction,
} from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import { type EditableRichText, replicated } from "../../src/index.ts";

export const schema: Schema = new Schema({
  nodes: addListNodes(basic.spec.nodes, "paragraph block*", "block"),
  marks: basic.spec.marks,
});

/** An editor without a DOM. It applies transactions and notifies plugins as ProseMirror's view does. */
export class Editor {
  state: EditorState;
  composing = false;
  isDestroyed = false;
  #plugins: PluginView[] = [];

  constructor(text: EditableRichText, own: Schema = schema, plugins: readonly Plugin[] = []) {
    this.state = EditorState.create({ schema: own, plugins: [replicated(text), ...plugins] });
    this.#open();
  }

  #open(): void {
    this.#plugins = this.state.plugins.flatMap((plugin) => plugin.spec.view?.(this.view) ?? []);
  }

  get view(): EditorView {
    return this as unknown as EditorView;
  }

  readonly dispatch = (transaction: Transaction): void => this.updateState(this.state.apply(transaction));

  /** Creates all plugin views again if the plugins have changed, as ProseMirror does. */
  updateState(next: EditorState): void {
    const before = this.state;
    this.state = next;
    if (before.plugins === next.plugins)
      for (const plugin of this.#plugins) plugin.update?.(this.view, before);
    else {
      for (const plugin of this.#plugins) plugin.destroy?.();
      this.#open();
    }
  }

  endOfTextblock(side: string, { selection }: EditorState = this.state): boolean {
    const { parentOffset, parent } = selection.$head;
    return side === "backward" ? parentOffset === 0 : parentOffset === parent.content.size;
  }

  run(command: Command): boolean {
    return command(this.state, this.dispatch, this.view);
  }

  select(from: number, to: number = from): void {
    const { doc, tr } = this.state;
    const [$from, $to] = [from, to].map((at) => doc.resolve(Math.min(at, doc.content.size)));
    this.dispatch(tr.setSelection(TextSelection.between($from!, $to!)));
  }

  type(text: string): void {
    this.dispatch(this.state.tr.insertText(text));
  }

  close(): void {
    this.isDestroyed = true;
    for (const plugin of this.#plugins) plugin.destroy?.();
  }
}

const { strong, em, link, code } = schema.marks;
const { heading, paragraph, code_block, blockquote, bullet_list, ordered_list, list_item } = schema.nodes;
const { horizontal_rule, image, hard_break } = schema.nodes;

/** Commands bound to keys and buttons. */
export const commands: Readonly<Record<string, Command>> = {
  enter: baseKeymap.Enter!,
  splitBlock,
  joinBackward,
  backspace: baseKeymap.Backspace!,
  delete: baseKeymap.Delete!,
  lift,
  quote: wrapIn(blockquote!),
  heading: setBlockType(heading!, { level: 2 }),
  paragraph: setBlockType(paragraph!),
  code: setBlockType(code_block!),
  bold: toggleMark(strong!),
  italic: toggleMark(em!),
  link: toggleMark(link!, { href: "https://example.org/?a=1&b" }),
  mono: toggleMark(code!),
  bullets: wrapInList(bullet_list!),
  numbers: wrapInList(ordered_list!, { order: 3 }),
  splitItem: splitListItem(list_item!),
  sink: sinkListItem(list_item!),
  liftItem: liftListItem(list_item!),
  rule: insert(() => horizontal_rule!.create()),
  image: insert(() => image!.create({ src: "a.png", alt: "x" })),
  break: insert(() => hard_break!.create()),
};

function insert(make: () => Node): Command {
  return ({ tr }, dispatch) => {
    dispatch?.(tr.replaceSelectionWith(make()));
    return true;
  };
}
