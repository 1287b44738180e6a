/** Statistics of request latencies in milliseconds. */
export class Latency {
  min = 0;
  max = 0;
  #sum = 0;
  #count = 0;

  get average(): number {
    return this.#count === 0 ? 0 : this.#sum / this.#count;
  }

  add(ms: number): void {
    this.min = this.#count === 0 ? ms : Math.min(this.min, ms);
    this.max = Math.max(this.max, ms);
    this.#sum += ms;
    this.#count++;
  }

  reset(): void {
    this.min = this.max = this.#sum = this.#count = 0;
  }
}
