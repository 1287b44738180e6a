import { inspect } from "node:util";

type Shown = { readonly step?: string } & (
  | { readonly type: "chunk"; readonly value: unknown }
  | { readonly type: "restart"; readonly attempt: number }
  | { readonly type: "gap" }
);

const lengthMax = 20_000;

/** The end of a stream, for people to read. Strings are joined, and other chunks get a line each. */
export class StreamText {
  #text = "";
  #step: string | undefined;

  get text(): string {
    const text = this.#text.trim();
    return text.length > lengthMax ? `…${text.slice(-lengthMax).toWellFormed()}` : text;
  }

  add(event: Shown): void {
    if (event.step !== undefined && event.step !== this.#step) this.#text += `\n[${event.step}]\n`;
    this.#step = event.step;
    if (event.type === "gap") this.#text += "\n[chunks are left out]\n";
    else if (event.type === "restart") this.#text += `\n[attempt ${event.attempt}]\n`;
    else this.#text += typeof event.value === "string" ? event.value : `${inspect(event.value)}\n`;
    if (this.#text.length > 4 * lengthMax) this.#text = this.#text.slice(-2 * lengthMax);
  }
}
