/**
 * Decides which of several addresses of a peer is used: **the most recent one, and if that fails the others in turn.**
 *
 * - An address from `connect` is used from then on.
 * - A peer announces its address on each link that it makes. If the address has changed since the previous link, the peer has
 *   moved. The first announcement does not replace an address from `connect`: behind a forwarded port, a node does not know
 *   how others reach it.
 * - An address from `suggest` was stored earlier, so it is used first only if no other address is known.
 */
export class PeerLocation {
  #configured: string | undefined;
  #announced: string | undefined;
  #suggested: string | undefined;
  /** The address for the next connection. */
  address = "";

  /** Whether `connect` has named an address. */
  get isConfigured(): boolean {
    return this.#configured !== undefined;
  }

  /** Sets the address that was passed to `connect`. */
  configure(address: string): void {
    this.#configured = address;
    this.address = address;
  }

  /** The peer has announced its address. */
  announce(address: string): void {
    if (address === this.#announced) return;
    const isNews = this.#configured === undefined || this.#announced !== undefined;
    this.#announced = address;
    if (isNews) this.address = address;
  }

  /** Adds an address that was stored earlier, for instance in a log. */
  suggest(address: string): void {
    this.#suggested = address;
    if (this.#configured === undefined && this.#announced === undefined) this.address = address;
  }

  /** No connection to that address succeeded. */
  failed(address: string): void {
    if (address !== this.address) return;
    const all = new Set([this.#configured, this.#announced, this.#suggested]);
    const known = [...all].filter((one) => one !== undefined);
    this.address = known[(known.indexOf(address) + 1) % known.length] ?? address;
  }
}
