const sizeMax = 8;
/** A batch whose reply takes longer halves the window. */
const slowMs = 1_000;

/** Limits the batches of values in flight, so that on a thin link reads and writes wait behind only one of them. */
export class TransferWindow {
  #size = 1;
  #open = 0;

  get hasRoom(): boolean {
    return this.#open < this.#size;
  }

  /** Call when a batch is sent or requested. Call the result once, when the reply has arrived or is given up. */
  begin(now: number): (then: number) => void {
    this.#open++;
    return (then) => {
      this.#open--;
      this.#size = then - now > slowMs ? Math.ceil(this.#size / 2) : Math.min(sizeMax, this.#size + 1);
    };
  }
}
