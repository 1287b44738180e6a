import { errorText } from "@coterie/node-kit";
import { Opening } from "../link/opening.ts";
import { keyOf } from "../security/keys.ts";
import { type Connection, endingMax } from "../sockets.ts";
import { question } from "../wire/link-frame.ts";
import type { LinkParts, LinkTarget } from "../zmq/link-parts.ts";

const firstPauseMs = 2_000;
const pauseMsMax = 300_000;

/**
 * Dials the peer of a reversed link ever more rarely, so that the link can return to a connection of its own. It only asks for
 * the id, because a Hello would replace the reversed connection.
 */
export class AddressCheck {
  readonly #target: Pick<LinkTarget, "peer" | "location" | "ways">;
  readonly #parts: LinkParts;
  readonly #opening: Opening;
  #connection: Connection | undefined;
  #address = "";
  #dueAt = Number.NEGATIVE_INFINITY;
  #pauseMs = firstPauseMs;

  constructor(target: Pick<LinkTarget, "peer" | "location" | "ways">, parts: LinkParts) {
    this.#target = target;
    this.#parts = parts;
    this.#opening = new Opening(parts.settings.link);
  }

  tick(): void {
    const now = this.#parts.clock.now();
    if (this.#connection !== undefined) {
      if (now >= this.#opening.deadline) this.#failed();
    } else if (now >= this.#dueAt && this.#parts.ending.size < endingMax) this.#dial(now);
  }

  stop(): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    this.#connection = undefined;
    const { ending } = this.#parts;
    ending.add(connection);
    void connection.ended.then(() => ending.delete(connection));
    connection.close(0);
  }

  #dial(now: number): void {
    const { sockets, settings, clock } = this.#parts;
    const { peer, location } = this.#target;
    const { connectMs, failures } = this.#opening;
    this.#address = location.address;
    this.#dueAt = now + this.#pauseMs;
    this.#pauseMs = Math.min(3 * this.#pauseMs, pauseMsMax);
    this.#opening.begin(now);
    try {
      const options = { serverKey: settings.security && keyOf(settings.security, peer), connectMs, failures };
      this.#connection = sockets.connect(this.#address, options, {
        listening: true,
        next: () => undefined,
        sent: () => {},
        returned: () => {},
        idled: () => this.#connection?.listen(),
        progressed: (progress) => this.#opening.progressed(clock.now(), progress),
        received: ({ node }) => (node === peer ? this.#succeeded() : this.#failed(`"${node}" listens there`)),
        broken: (reason) => this.#failed(reason),
      });
      this.#connection.sendFirst(question);
    } catch (error) {
      this.#failed(errorText(error));
    }
  }

  #succeeded(): void {
    this.stop();
    this.#target.ways.there = "dialed";
  }

  #failed(reason = "no node answers there"): void {
    const { peer, location } = this.#target;
    this.stop();
    this.#opening.failed(this.#parts.clock.now());
    location.failed(this.#address);
    // One failure may still belong to an outage.
    if (this.#opening.failures === 2) this.#parts.warnings.reportReversal(peer, this.#address, reason);
  }
}
