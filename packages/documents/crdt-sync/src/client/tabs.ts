export interface TabEvents {
  received(update: Uint8Array): void;
  /** A tab of 1.x has written to the browser's copy. Its update is not passed on: it counts only as stored data. */
  foreignWrite(): void;
}

/** Exchanges updates with the browser's other tabs in which the same account has a document open. */
export class Tabs {
  readonly #channel: BroadcastChannel;
  /** The channel of the tabs of 1.x, which has the bare name. Nothing is sent on it. */
  readonly #foreign: BroadcastChannel;

  constructor(name: string, events: TabEvents) {
    this.#channel = new BroadcastChannel(`updates ${name}`);
    this.#channel.onmessage = ({ data }: MessageEvent<Uint8Array>) => events.received(data);
    this.#foreign = new BroadcastChannel(name);
    this.#foreign.onmessage = () => events.foreignWrite();
  }

  send(update: Uint8Array): void {
    this.#channel.postMessage(update);
  }

  close(): void {
    this.#channel.close();
    this.#foreign.close();
  }
}
