import type { EditableRichText } from "@coterie/crdt";
import type { Node } from "prosemirror-model";
import { leavesOf } from "../blocks/block-text.ts";
import type { TextChange } from "../blocks/blocks.ts";
import { textOf } from "../blocks/edits.ts";
import { commonEnds, composeMatches, type Splice, survivors } from "../matches.ts";
import { type BlockSource, type RenderedDocument, sourceOf } from "./document-reader.ts";

/** A state of the text. It refers only to later states, so states that no document needs are garbage-collected. */
export interface TextState {
  readonly length: number;
  next?: { readonly splices: readonly Splice[]; readonly state: TextState };
}

/** A document whose matches refer to a state of the text. */
export interface ShownDocument extends RenderedDocument {
  readonly state: TextState;
}

/** Follows the changes of a text, to keep the matches of documents that do not show these changes. */
export class TextChanges {
  readonly #text: EditableRichText;
  #state: TextState;

  constructor(text: EditableRichText) {
    this.#text = text;
    this.#state = { length: text.length };
  }

  /** The state after the last event. */
  get state(): TextState {
    return this.#state;
  }

  add({ steps }: TextChange): void {
    if (steps.length === 0) return;
    const splices = steps.map(({ index, removed, inserted }): Splice => [index, removed, inserted.length]);
    const length = splices.reduce(
      (sum, [, removed, inserted]) => sum + inserted - removed,
      this.#state.length,
    );
    this.#state.next = { splices, state: { length } };
    this.#state = this.#state.next.state;
  }

  /** Returns a document with matches for the current text. */
  current(shown: ShownDocument): ShownDocument {
    let { matches, textLength, state } = shown;
    if (state === this.#state && textLength === this.#text.length) return shown;
    for (; state.next !== undefined; state = state.next.state) {
      // Events are late while listeners run. Then the document already has their changes.
      if (state.length !== textLength) continue;
      matches = composeMatches(matches, survivors(textLength, state.next.splices));
      textLength = state.next.state.length;
    }
    if (textLength !== this.#text.length)
      matches = commonEnds(lettersOf(shown.sources), this.#text.toString());
    return { ...shown, matches, textLength: this.#text.length, state };
  }
}

/** Estimates the matches of a document that was not read from the text: its common prefix and suffix with `next` match. */
export function estimate(document: Node, next: ShownDocument, defaultType: string): ShownDocument {
  const leaves = leavesOf(document);
  const shift = next.leaves.length - leaves.length;
  const isSame = (index: number, other: number): boolean => {
    const [leaf, wanted] = [leaves[index]!, next.leaves[other]];
    return wanted !== undefined && leaf.node.eq(wanted.node) && leaf.path.length === wanted.path.length;
  };
  let [first, last] = [0, leaves.length];
  while (first < last && isSame(first, first)) first++;
  while (last > first && isSame(last - 1, last - 1 + shift)) last--;
  const sources = leaves.map((leaf, index): BlockSource => {
    const same = index < first ? index : index >= last ? index + shift : -1;
    return next.sources[same] ?? { ...sourceOf(leaf, [], defaultType), isWhole: false };
  });
  const common = commonEnds(lettersOf(sources), lettersOf(next.sources));
  return { ...next, document, leaves, sources, matches: composeMatches(common, next.matches) };
}

const lettersOf = (sources: readonly BlockSource[]): string =>
  textOf(sources.flatMap(({ pieces }) => pieces));
