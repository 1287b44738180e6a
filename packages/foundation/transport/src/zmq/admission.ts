import { timingSafeEqual } from "node:crypto";
import { isNodeId } from "@coterie/ports";
import type { Hello } from "../gen/link.ts";
import { judge } from "../greeting.ts";
import { type IncomingConnection, IncomingConnections, type RejectedAs } from "../link/incoming.ts";
import type { Counters } from "../metrics.ts";
import type { ZmqSettings } from "../options.ts";
import type { RefusedPeers } from "../refused-peers.ts";
import type { Dialed } from "../reverse/carried.ts";
import { knownKey } from "../security/keys.ts";
import type { Proofs } from "../security/proof.ts";
import { refusalOfVersion } from "../wire/version.ts";
import type { RefusalEvents } from "./refusal-events.ts";

export interface AdmissionParts {
  readonly settings: ZmqSettings;
  readonly counters: Counters;
  readonly refusals: RefusalEvents;
  readonly refused: RefusedPeers;
  readonly proofs: Proofs | undefined;
  /** Tells the peer of a connection that another process uses its id. Resolves with false if the connection is gone. */
  warnOfRival(route: string, address: string): Promise<boolean>;
  /** Called for every admitted peer. */
  welcome(connection: IncomingConnection, route: string): void;
}

/** Why a connection is rejected: a category for the counters, and a text for the peer. */
export interface Rejection {
  readonly as: RejectedAs;
  /** Empty if the peer should simply try again. */
  readonly reason: string;
}

/** An incarnation that sends no message for this many ticks, of one second each, is considered ended. */
const silentTicks = 10;

/** Decides which connections are accepted. Each connection is checked once, and the result applies to all its messages. */
export class Admission {
  readonly incoming: IncomingConnections;
  readonly #parts: AdmissionParts;

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
    this.incoming = new IncomingConnections({ max: parts.settings.peersMax * 4, silentTicks });
  }

  /** Checks a Hello. Resolves with undefined if the connection is accepted. */
  async hello(
    route: string,
    hello: Hello,
    bytes: Uint8Array,
    proof: readonly Uint8Array[] | "certificate" | Dialed,
  ): Promise<Rejection | undefined> {
    const { from, incarnation, address, greeting } = hello;
    const { security } = this.#parts.settings;
    const connection: IncomingConnection = {
      from,
      incarnation,
      address,
      sequence: hello.connection,
      lane: hello.bulk ? "bulk" : "control",
      wantsProgress: hello.progress,
      key: security && knownKey(security, from),
      rejected: undefined,
      heardAt: 0,
    };
    const rejection =
      this.#misdirected(hello) ??
      (proof === "certificate" ? undefined : this.#unproven(route, hello, bytes, proof)) ??
      this.#outdated(hello) ??
      this.#unwelcome(connection, greeting) ??
      (await this.#rivalled(connection));
    if (rejection === undefined) this.#admit(route, connection);
    else this.#count(rejection, connection);
    return rejection;
  }

  countRejected({ rejected, from, address }: IncomingConnection): void {
    if (rejected === undefined || rejected === "unwelcome") return;
    this.#parts.counters[rejected]++;
    this.#parts.refusals.report(rejected, `${from} ${address}`);
  }

  /** Adds a removed peer again, so that receivers can reply. Call this for its next message, not for a heartbeat. */
  welcomeBack(route: string, connection: IncomingConnection): void {
    this.#parts.welcome(connection, route);
  }

  #admit(route: string, connection: IncomingConnection): void {
    this.incoming.admit(route, connection);
    this.#parts.refused.admit(connection.from, "here");
    this.#parts.welcome(connection, route);
  }

  #misdirected({ from, to }: Hello): Rejection | undefined {
    const { id } = this.#parts.settings;
    if (!isNodeId(from)) return { as: "malformed", reason: "its name is not a valid node id" };
    if (to !== id) return { as: "misdirected", reason: `this is "${id}", not "${to}"` };
    // This node sends to itself without a socket, so another process uses its id.
    if (from === id) return { as: "fenced", reason: `"${id}" is the name of this node itself` };
    return undefined;
  }

  #unproven(
    route: string,
    { from }: Hello,
    bytes: Uint8Array,
    given: readonly Uint8Array[] | Dialed,
  ): Rejection | undefined {
    const { proofs, settings } = this.#parts;
    const key = settings.security && knownKey(settings.security, from);
    // A reversed connection has the identity that its peer proved when this node dialed it.
    if ("peer" in given)
      return given.peer === from && given.key === key
        ? undefined
        : { as: "unproven", reason: `this connection has not proven that it leads to "${from}"` };
    if (proofs === undefined) return undefined;
    if (key === undefined) return { as: "unproven", reason: `no public key of "${from}" is known here` };
    try {
      for (const wanted of proofs.all(key, route, bytes))
        if (given.some((proof) => proof.length === wanted.length && timingSafeEqual(proof, wanted)))
          return undefined;
    } catch {
      // The key in `security.peers` is invalid.
    }
    return { as: "unproven", reason: `its key is not the one that is known here for "${from}"` };
  }

  #outdated({ wire, from, address }: Hello): Rejection | undefined {
    const refusal = refusalOfVersion(wire, from, address);
    if (refusal === undefined) return undefined;
    this.#parts.refused.refuse(refusal);
    return { as: "unwelcome", reason: refusal.reason };
  }

  #unwelcome({ from, address }: IncomingConnection, greeting: Uint8Array | undefined): Rejection | undefined {
    const reason = judge(this.#parts.settings.greeting, from, greeting, "comes", address);
    if (reason === undefined) return undefined;
    this.#parts.refused.refuse({ peer: from, address, reason, by: "here" });
    return { as: "unwelcome", reason };
  }

  /** Rejects the connection if another incarnation of the same node is connected. */
  async #rivalled(connection: IncomingConnection): Promise<Rejection | undefined> {
    const { from, address } = connection;
    let active: IncomingConnection | undefined;
    for (const [route, rival] of this.incoming.rivals(connection))
      if (await this.#parts.warnOfRival(route, address)) active = rival;
    if (active === undefined) return undefined;
    // The other incarnation may have just ended, so the peer should try again.
    if (!this.incoming.isProvenAlive(from)) return { as: "fenced", reason: "" };
    const reason = `another process speaks as "${from}", from ${active.address}; stop one of the two`;
    this.#parts.refused.refuse({ peer: from, address, reason, by: "here" });
    return { as: "fenced", reason };
  }

  #count({ as, reason }: Rejection, connection: IncomingConnection): void {
    if (reason === "") return;
    this.#parts.counters.refusedHere++;
    this.countRejected({ ...connection, rejected: as });
  }
}
