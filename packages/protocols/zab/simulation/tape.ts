import { type ByteCodec, json, type StateMachine } from "@coterie/state-machine";

/** The `number`th command of a line. A member begins a new line after a failed command. */
export interface Numbered {
  readonly line: string;
  readonly number: number;
}

/** Remembers the last command of each line, and reports the first one that is out of order. */
export class Tape implements StateMachine<Numbered, number> {
  readonly commands: ByteCodec<Numbered> = json<Numbered>();
  readonly results: ByteCodec<number> = json<number>();
  fault: string | undefined;
  #lines: Map<string, number> = new Map();

  apply({ line, number }: Numbered): number {
    const before = this.#lines.get(line) ?? 0;
    this.#lines.set(line, number);
    if (number !== before + 1) this.fault ??= `${number} of ${line} came after ${before}`;
    return number;
  }

  query(): never {
    throw new Error("there are no questions");
  }

  snapshot(): Iterable<Uint8Array> {
    return [new TextEncoder().encode(JSON.stringify([...this.#lines]))];
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let text = "";
    const decoder = new TextDecoder();
    for await (const chunk of chunks) text += decoder.decode(chunk, { stream: true });
    this.#lines = new Map(JSON.parse(text));
  }
}
