export interface TabEvents {
  received(update: Uint8Array): void;
  /** A tab of 1.x has written to the browser's copy. Its update is not passed on: it counts only as stored data. */
  foreignWrite(): void;
}

/** Exchanges updates with the browser's other tabs in which the same user has a document open. */
export class Tabs {
  readonly #channelOf: (user: string) => string;
  readonly #events: TabEvents;
  #channel!: BroadcastChannel;
  /** The channel of the tabs of 1.x, which has the bare name. Nothing is sent on it. */
  #foreign!: BroadcastChannel;

  /** `channelOf` returns the name of a user's channel; the user is unknown at first. */
  constructor(channelOf: (user: string) => string, events: TabEvents) {
    this.#channelOf = channelOf;
    this.#events = events;
    this.#open(channelOf(""));
  }

  /** Switches to a user's channel; returns false if the channel is already in use. */
  switchUser(user: string): boolean {
    const name = this.#channelOf(user);
    if (name === this.#foreign.name) return false;
    this.close();
    this.#open(name);
    return true;
  }

  send(update: Uint8Array): void {
    this.#channel.postMessage(update);
  }

  close(): void {
    this.#channel.close();
    this.#foreign.close();
  }

  #open(name: string): void {
    this.#channel = new BroadcastChannel(`updates ${name}`);
    this.#channel.onmessage = ({ data }: MessageEvent<Uint8Array>) => this.#events.received(data);
    this.#foreign = new BroadcastChannel(name);
    this.#foreign.onmessage = () => this.#events.foreignWrite();
  }
}
