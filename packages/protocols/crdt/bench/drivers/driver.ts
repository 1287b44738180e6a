/** What the measurements need from a library's document. Indexes are UTF-16 units, like those of the traces. */
export interface BenchDocument {
  insert(index: number, text: string): void;
  remove(index: number, count: number): void;
  text(): string;
  /** Local edits since the last call, as bytes. */
  takeUpdate(): Uint8Array;
  apply(update: Uint8Array): void;
  applyAll(updates: readonly Uint8Array[]): void;
  encode(): Uint8Array;
}

export interface Driver {
  /** An empty document for writer number `agent`; `sending` allows taking updates from it. */
  create(agent: number, sending: boolean): BenchDocument;
  load(bytes: Uint8Array): BenchDocument;
}

/** Imports an installed library by name. */
// biome-ignore lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.
export type Load = (name: string) => Promise<any>;
