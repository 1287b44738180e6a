// Which edits a replica must show. Each write, and each restoration by an undo, is a token. A removal ends the tokens that it has
// seen. An edit is shown while it has a token, however many.

export interface Edit {
  /** The row or key whose removal removes the edit. */
  readonly item: string;
  /** "mark" for the presence of the item. */
  readonly field: string;
  readonly number: number;
}

export interface Token {
  readonly edit: Edit;
}

/** Reverts a step, and returns the step that reverts that. */
export type Revert = () => Revert;

export class EditsModel {
  readonly #tokens = new Set<Token>();
  readonly #ended = new Set<Token>();
  readonly #undone = new Set<Edit>();
  readonly #removed = new Set<Edit>();

  merge(other: EditsModel): void {
    for (const token of other.#tokens) this.#tokens.add(token);
    for (const token of other.#ended) this.#ended.add(token);
    for (const edit of other.#undone) this.#undone.add(edit);
    for (const edit of other.#removed) this.#removed.add(edit);
  }

  live(item: string, field?: string): Token[] {
    return [...this.#tokens].filter(
      (token) =>
        token.edit.item === item &&
        (field ?? token.edit.field) === token.edit.field &&
        !this.#ended.has(token),
    );
  }

  isShown(edit: Edit): boolean {
    return this.live(edit.item).some((token) => token.edit === edit);
  }

  wasRemoved(edit: Edit): boolean {
    return this.#removed.has(edit);
  }

  wasUndone(edit: Edit): boolean {
    return this.#undone.has(edit);
  }

  write(edit: Edit): Revert {
    this.#tokens.add({ edit });
    return () => {
      const tokens = this.live(edit.item).filter((token) => token.edit === edit);
      for (const token of tokens) this.#ended.add(token);
      this.#undone.add(edit);
      return tokens.length > 0 ? () => this.write(edit) : nothing;
    };
  }

  remove(item: string, tokens: readonly Token[] = this.live(item)): Revert {
    const ended = tokens.filter((token) => !this.#ended.has(token));
    for (const token of ended) {
      this.#ended.add(token);
      this.#removed.add(token.edit);
    }
    return () => {
      // An undo leaves an item that is back already.
      const restored = this.live(item, "mark").length > 0 ? [] : ended.map(({ edit }) => ({ edit }));
      for (const token of restored) this.#tokens.add(token);
      return () => this.remove(item, restored);
    };
  }
}

export const nothing: Revert = () => nothing;
