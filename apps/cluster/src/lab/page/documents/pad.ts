import { EditorState, type Extension } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { replicated, textIn } from "@coterie/crdt-codemirror";
import { html, nothing, render } from "lit-html";
import { Replica } from "./replica.ts";
import { textLengthMax } from "./shared-texts.ts";

/** Makes the editor look like the page's other fields. The variables are defined by the page. */
const theme = EditorView.theme({
  "&": {
    height: "11.5rem",
    overflow: "hidden",
    resize: "vertical",
    border: "1px solid var(--rule)",
    borderRadius: "8px",
    background: "var(--desk)",
    color: "var(--ink)",
    fontSize: "1rem",
  },
  "&.cm-focused": { outline: "2px solid var(--lead)" },
  ".cm-scroller": { fontFamily: "inherit", lineHeight: "1.5" },
  ".cm-content": { padding: "0.6rem 0", caretColor: "var(--ink)" },
  ".cm-line": { padding: "0 0.8rem" },
});

/** Limits the text that can be typed or pasted. Edits by others are always applied. */
const bounded: Extension = EditorState.changeFilter.of(
  (edit) =>
    !edit.isUserEvent("input") || edit.newDoc.length <= Math.max(textLengthMax, edit.startState.doc.length),
);

/** An editor for a shared text. Under `coterie start` the user can choose the node to write through. */
export class Pad {
  readonly element: HTMLElement = document.createElement("div");
  readonly #replica: Replica;
  readonly #editor: HTMLElement = document.createElement("div");
  readonly #view: EditorView;
  #nodes: readonly string[] = [];
  #cutOff: readonly string[] = [];
  #node: string | undefined;

  /** `node` is the node to write through; undefined for any node. */
  constructor(name: string, node: string | undefined) {
    this.#node = node;
    this.#replica = new Replica(this.#path, () => this.#draw());
    const { document: texts } = this.#replica;
    // In a shadow root, the editor adds its styles as style sheet objects, which the content security policy allows.
    const root = this.#editor.attachShadow({ mode: "open" });
    this.#view = new EditorView({
      parent: root,
      root,
      extensions: [
        replicated(textIn(texts, texts.root.at(name))),
        EditorView.contentAttributes.of(() => ({ "aria-label": this.#label })),
        bounded,
        theme,
      ],
    });
    texts.onChange(() => this.#draw());
    this.#draw();
  }

  get node(): string | undefined {
    return this.#node;
  }

  /** Writes through another node from now on. */
  moveTo(node: string): void {
    this.#node = node;
    this.#replica.through = this.#path;
    // The editor reads its label again at each update.
    this.#view.dispatch({});
    this.#draw();
  }

  /** Updates the list of nodes to choose from, and of those that are cut off from the others. */
  offer(nodes: readonly string[], cutOff: readonly string[]): void {
    if (nodes.join() === this.#nodes.join() && cutOff.join() === this.#cutOff.join()) return;
    this.#nodes = nodes;
    this.#cutOff = cutOff;
    this.#draw();
  }

  /** A node confirms an edit without waiting for other nodes, so the page knows of only one copy. */
  get #saved(): string {
    if (this.#node === undefined) return "saved on this node";
    return this.#cutOff.includes(this.#node)
      ? `saved on ${this.#node}, which is cut off: the other side gets new edits when the links heal`
      : `saved on ${this.#node}`;
  }

  get #path(): string {
    return this.#node === undefined ? "documents" : `lab/documents/${this.#node}`;
  }

  get #label(): string {
    return this.#node === undefined ? "text" : `text at ${this.#node}`;
  }

  #draw(): void {
    const { trouble, isSent } = this.#replica;
    const choose = ({ target }: Event): void => this.moveTo((target as HTMLSelectElement).value);
    const state = trouble
      ? `${trouble} Your edits are kept in this page, and sent later.`
      : isSent
        ? this.#saved
        : "sending ...";
    render(
      html`<div class="pad"><span>${this.#label}</span> ${this.#editor}</div>
        <p class="quiet pad-state">
          ${
            this.#node === undefined
              ? nothing
              : html`<label>through
                  <select @change=${choose}>
                    ${this.#nodes.map((id) => html`<option value=${id} .selected=${id === this.#node}>${id}</option>`)}
                  </select></label>`
          }
          <span role="status">${state}</span>
        </p>`,
      this.element,
    );
  }
}
