import type { LeaderInspection } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/** Tells the host's logger when a group's leader or voters change. */
export class ChangeReports {
  readonly #host: Pick<Host, "info">;
  readonly #group: string;
  #leader: NodeId | null = null;
  #term = 0;
  #voters: readonly NodeId[];

  constructor(host: Pick<Host, "info">, group: string, voters: readonly NodeId[]) {
    this.#host = host;
    this.#group = group;
    this.#voters = voters;
  }

  leader(leader: NodeId | null, term: number): void {
    const [group, last] = [this.#group, this.#leader];
    if (leader === null && last !== null)
      this.#host.info?.(`Group "${group}" has lost its leader ${last}.`, {
        event: "leader-lost",
        group,
        peer: last,
        term: this.#term,
      });
    else if (leader !== null && (leader !== last || term !== this.#term))
      this.#host.info?.(`Group "${group}" has the new leader ${leader} in term ${term}.`, {
        event: "leader",
        group,
        peer: leader,
        term,
      });
    this.#leader = leader;
    this.#term = term;
  }

  /** Reports only committed voters. A node that has just joined has no earlier ones to compare with. */
  voters({ members: { voters, index }, commitIndex }: LeaderInspection): void {
    if (index > commitIndex) return;
    const [group, last] = [this.#group, this.#voters];
    this.#voters = voters;
    const changed = [
      ...voters.filter((id) => !last.includes(id)),
      ...last.filter((id) => !voters.includes(id)),
    ];
    if (changed.length === 0 || last.length === 0) return;
    this.#host.info?.(`The voters of group "${group}" are now ${voters.join(", ")}.`, {
      event: "voters",
      group,
      peer: changed.join(),
      voters: voters.join(),
    });
  }
}
