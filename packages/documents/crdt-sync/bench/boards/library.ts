/** A document with a rich text, cards and cells. A card has two texts, two registers and a flag. Each edit is one transaction. */
export interface Board {
  add(keys: readonly string[]): void;
  remove(keys: readonly string[]): void;
  tick(key: string): void;
  drag(key: string, x: number, y: number): void;
  /** Edits the rich text. */
  splice(index: number, removed: number, inserted: string): void;
  text(): string;
  cards(): Readonly<Record<string, { readonly x?: number | undefined; readonly done: boolean }>>;
  /** Writes cells of the spreadsheet. */
  fill(entries: readonly Cell[]): void;
  cells(): object;
  /** Discards the history, as a server with `forgetAfter` does. The peers keep their defaults. */
  forget?(): void;
  /** Starts to record updates. The result returns the update of the last edit. */
  record(): () => Uint8Array;
  apply(update: Uint8Array): void;
  encode(): Uint8Array;
  /** Missing if the library has no server. */
  connect?(port: number): Connection;
}

export type Cell = readonly [key: string, value: string | number];

export interface Connection {
  /** Whether the page has the server's state, and the server has confirmed the page's edits. */
  isSynced(): boolean;
  close(): void;
}

/** Creates an empty board, or decodes one. */
export type Library = (bytes?: Uint8Array) => Board;

export const notes = "Some notes";
export const titleOf = (key: string): string => `Card ${key.slice(0, 4)}`;

/** Coterie without `forgetAfter`. */
export const withHistory = "ours, history kept";
