import type { NodeId } from "@coterie/ports";
import type { IncomingConnection, IncomingConnections } from "../link/incoming.ts";
import { askEveryMsMax, type ZmqSettings } from "../options.ts";
import { knownKey } from "../security/keys.ts";

/** An admitted connection whose peer has offered to receive over it. */
export interface Carrier {
  readonly route: string;
  readonly connection: IncomingConnection;
  /** When the peer's first question arrived. It shows that the peer has accepted this node, too. */
  readonly readyAt: number;
  readonly roundTripMs: number;
  /** Takes the replies for the reversed connection that uses this carrier. */
  receiver?: ((header: Buffer, frame: Buffer | undefined) => void) | undefined;
}

const silentTicksMax = askEveryMsMax / 1_000 + 1;

/** The newest carrier of each peer and lane. */
export class Carriers {
  readonly #incoming: IncomingConnections;
  readonly #settings: ZmqSettings;
  readonly #lanes = { control: new Map<NodeId, Carrier>(), bulk: new Map<NodeId, Carrier>() };

  constructor(incoming: IncomingConnections, settings: ZmqSettings) {
    this.#incoming = incoming;
    this.#settings = settings;
  }

  /** The current tick, as in a connection's `heardAt`. */
  get now(): number {
    return this.#incoming.now;
  }

  add(carrier: Carrier): void {
    this.#lanes[carrier.connection.lane].set(carrier.connection.from, carrier);
  }

  delete(carrier: Carrier): void {
    const { lane, from } = carrier.connection;
    if (this.#lanes[lane].get(from) === carrier) this.#lanes[lane].delete(from);
  }

  /** A carrier for a new connection: that of the lane, or else that of the other lane. */
  find(peer: NodeId, lane: "control" | "bulk"): Carrier | undefined {
    const { security } = this.#settings;
    return [this.#lanes[lane].get(peer), this.#lanes[lane === "bulk" ? "control" : "bulk"].get(peer)].find(
      (carrier) =>
        carrier !== undefined &&
        this.isAdmitted(carrier) &&
        this.now - carrier.connection.heardAt <= silentTicksMax &&
        // A dial would demand the key that the peer has now.
        carrier.connection.key === (security && knownKey(security, peer)),
    );
  }

  isAdmitted({ route, connection }: Carrier): boolean {
    return this.#incoming.accepts(route, connection);
  }

  receive(connection: IncomingConnection, header: Buffer, frame: Buffer | undefined): void {
    const carrier = this.#lanes[connection.lane].get(connection.from);
    if (carrier?.connection === connection) carrier.receiver?.(header, frame);
  }

  tick(): void {
    for (const lane of Object.values(this.#lanes))
      for (const carrier of lane.values()) if (!this.isAdmitted(carrier)) this.delete(carrier);
  }
}
