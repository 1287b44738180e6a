import { isRefusalOf1x } from "../versions.ts";

const warningsMax = 100;

/** Notes the nodes of Coterie 1.x that a link meets. One that was forgotten in the upgrade must not stop the link. */
export class NodesOf1x {
  readonly #inRowMax: number;
  #inRow = 0;
  /** The refusals since the last connection. Each names its node. */
  readonly #met: Set<string> = new Set();
  readonly #reported: Set<string> = new Set();

  constructor(inRowMax: number) {
    this.#inRowMax = inRowMax;
  }

  /** Whether the link seems to have no other node. An address that is down may be one. */
  get areAll(): boolean {
    return this.#inRow >= this.#inRowMax;
  }

  /** Call it for each failed attempt to connect. */
  failed(error: unknown): void {
    this.#inRow = isRefusalOf1x(error) ? this.#inRow + 1 : 0;
    if (isRefusalOf1x(error) && this.#met.size < warningsMax) this.#met.add(error.message);
  }

  /** Keeps the failure of another address from hiding the refusal. */
  explain(problem: string): string {
    const [refusal] = this.#met;
    return refusal === undefined || this.#inRow > 0 ? problem : `${problem}. ${refusal.slice(0, -1)}`;
  }

  /** Returns the refusals that have not been reported yet. */
  connected(): string[] {
    const fresh = [...this.#met]
      .filter((text) => !this.#reported.has(text))
      .slice(0, warningsMax - this.#reported.size);
    for (const text of fresh) this.#reported.add(text);
    this.#met.clear();
    this.#inRow = 0;
    return fresh;
  }
}
