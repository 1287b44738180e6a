import { allowingForLinks, BusyError, type Host, sleep } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { silenceMs } from "./channels.ts";

/** The time for commands that are on their way, in addition to the link's round trips. */
const lingerMs = 50;
const drainMsMax = 1_000;

/** Lets a member that closes answer the commands of other nodes. They cannot repeat a command whose answer is lost. */
export class Departure {
  /** The commands that have no answer yet. */
  open = 0;
  readonly #host: Host;
  #askedAt = Number.NEGATIVE_INFINITY;
  #began: number | undefined;
  #lingerMs = lingerMs;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Called for each request. Once the member closes, throws the error that sends the node to another member. */
  admit(from: NodeId): void {
    const { clock, transport } = this.#host;
    this.#askedAt = clock.now();
    if (this.#began === undefined) return;
    this.#lingerMs = Math.max(this.#lingerMs, allowingForLinks(transport, [from], lingerMs, 2));
    throw new BusyError("This member is closing.");
  }

  async drain(): Promise<void> {
    const { clock, failed } = this.#host;
    this.#began ??= clock.now();
    if (this.open === 0 && this.#began - this.#askedAt > silenceMs) return;
    const limitMs = (): number => (this.open > 0 ? drainMsMax : Math.min(this.#lingerMs, drainMsMax));
    while (!failed.aborted && clock.now() < this.#began + limitMs())
      await sleep(clock, lingerMs, failed).catch(() => {});
  }
}
