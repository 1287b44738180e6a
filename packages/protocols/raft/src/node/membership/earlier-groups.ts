import type { Host, NodeId } from "@coterie/host";

/** Members without a leader campaign at least once in this many election timeouts. */
const silentTimeoutsMax = 6;
/** By default, the peers have reconnected to a host by themselves this long after its start. */
const reconnectedMs = 3_000;
const namesMax = 100_000;

export const peerCountOf = ({ transport }: Pick<Host, "transport">): number => transport.metrics().peers ?? 0;
export const hasPeers = (host: Pick<Host, "transport">): boolean => peerCountOf(host) > 0;

/** Peers may pause for longer than a founder listens before they reconnect, unless the founder dials them. */
export const contactPeers = (host: Pick<Host, "id"> & { contactPeers?(): void }): void =>
  host.contactPeers?.();

/** Asks the host whether a voter has refused this node as a namesake. Undefined for a host without a cluster guard. */
export const refusalsOf = (
  host: Pick<Host, "id"> & { isRefusedAsNamesakeBy?(voter: NodeId): boolean },
): ((voter: NodeId) => boolean) | undefined => host.isRefusedAsNamesakeBy?.bind(host);

/**
 * Decides how long a single founder on a host with many groups listens for an earlier group of its own. Such a host begins groups
 * while it runs, and its callers must not wait each time. So it listens once for all groups, and notes which ones it hears.
 */
export class EarlierGroups {
  readonly #host: Host;
  readonly #timeoutMs: number;
  /** The time of each group's last message, or null if its messages are ignored. */
  readonly #heardAt: Map<string, number | null> = new Map();
  readonly #wakePeers: () => boolean;
  #since: number | undefined;
  #hasContacted = false;

  constructor(host: Host, electionTimeoutMs: number, wakePeers: () => boolean) {
    this.#wakePeers = wakePeers;
    this.#host = host;
    this.#timeoutMs = electionTimeoutMs;
    if (hasPeers(host)) this.#since = host.clock.now();
  }

  /** Called for each message to a group that is not open. */
  heard(group: string): void {
    if (this.#heardAt.get(group) !== null) this.#note(group, this.#host.clock.now());
  }

  /** Messages to a group that this disk has or had are no sign of a lost disk. */
  ignore(group: string): void {
    this.#note(group, null);
  }

  /** Called when a group opens. Returns how long it listens if this host is about to found it alone. */
  opens(group: string, isFounder: boolean): number {
    const now = this.#host.clock.now();
    let heardAt = this.#heardAt.get(group) ?? Number.NEGATIVE_INFINITY;
    // The group may be silent only because this host has let it rest.
    if (Number.isFinite(heardAt) && this.#wakePeers()) heardAt = now;
    this.ignore(group);
    this.#since ??= now;
    if (isFounder && !this.#hasContacted && now < this.#since + reconnectedMs && hasPeers(this.#host)) {
      this.#hasContacted = true;
      this.#since = now;
      contactPeers(this.#host);
    }
    const forAllMs = this.#since + this.#timeoutMs - now;
    return Math.max(
      forAllMs > 0 && hasPeers(this.#host) ? forAllMs : 0,
      heardAt + silentTimeoutsMax * this.#timeoutMs - now,
    );
  }

  #note(group: string, at: number | null): void {
    if (this.#heardAt.size >= namesMax) {
      this.#heardAt.clear();
      // The senders repeat their messages.
      this.#wakePeers();
    }
    this.#heardAt.set(group, at);
  }
}
