/** Exchanges updates with the browser's other tabs in which the same user has a document open. */
export class Tabs {
  readonly #channelOf: (user: string) => string;
  readonly #receive: (update: Uint8Array) => void;
  #channel: BroadcastChannel;

  /** `channelOf` returns the name of a user's channel; the user is unknown at first. */
  constructor(channelOf: (user: string) => string, receive: (update: Uint8Array) => void) {
    this.#channelOf = channelOf;
    this.#receive = receive;
    this.#channel = this.#open(channelOf(""));
  }

  /** Switches to a user's channel; returns false if the channel is already in use. */
  switchUser(user: string): boolean {
    const name = this.#channelOf(user);
    if (name === this.#channel.name) return false;
    this.#channel.close();
    this.#channel = this.#open(name);
    return true;
  }

  send(update: Uint8Array): void {
    this.#channel.postMessage(update);
  }

  close(): void {
    this.#channel.close();
  }

  #open(name: string): BroadcastChannel {
    const channel = new BroadcastChannel(name);
    channel.onmessage = ({ data }: MessageEvent<Uint8Array>) => this.#receive(data);
    return channel;
  }
}
