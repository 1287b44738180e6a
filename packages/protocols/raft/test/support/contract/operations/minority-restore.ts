// Fewer than half of the voters, and maybe a learner, are restored from backups of any earlier configuration. The healthy voters
// keep running, restart, start late or are cut off. They are judged as always: they must not stop or lose a write.
//
// The restored nodes are judged as always too, and must catch up. There is one exception. If all voters of a copy are restored and
// cannot reach the healthy voters in time, they may continue from that copy. Then their answers are not judged, and they may stop
// instead of catching up. The same holds for the learners of that copy.
import type { NodeId, Random } from "@coterie/host";
import type { Members } from "@coterie/log-engine";
import { pick } from "@coterie/simulation";
import { lasts } from "./disturbances.ts";
import type { FolderCopy } from "./folder-copies.ts";
import { Reachability } from "./reachability.ts";
import type { Site } from "./site.ts";

/** One restore of a minority, until each restored node has caught up or stopped. The members do not change in that time. */
export class MinorityRestore {
  readonly #site: Site;
  readonly #copies: readonly FolderCopy[];
  readonly #members: Members;
  readonly #restored: readonly NodeId[];
  readonly #healthy: readonly NodeId[];
  /** The nodes that stay stopped, because a copy may list them as voters. */
  readonly #removed: readonly NodeId[];
  /** The configurations of the copies that need no healthy voter to continue. */
  readonly #selfSufficient: readonly Members[];
  /** The nodes that could take part in such a continuation. */
  readonly #exposed: readonly NodeId[];
  readonly #stopped: Set<NodeId> = new Set();
  #reachability: Reachability | undefined;

  constructor(site: Site, copies: readonly FolderCopy[], members: Members) {
    this.#site = site;
    this.#copies = copies;
    this.#members = members;
    const restored = copies.map(({ id }) => id);
    const earlier = copies.map((copy) => copy.members);
    this.#restored = restored;
    this.#healthy = members.voters.filter((id) => !restored.includes(id));
    this.#removed = site.world.ids.filter((id) => {
      const wasVoter = !restored.includes(id) && earlier.some((then) => then.isVoter(id));
      return !members.all.includes(id) || (wasVoter && !members.isVoter(id));
    });
    this.#selfSufficient = earlier.filter(({ voters }) => voters.every((id) => restored.includes(id)));
    this.#exposed = [...new Set(this.#selfSufficient.flatMap(({ all }) => all))].filter(
      (id) => !this.#healthy.includes(id) && !this.#removed.includes(id),
    );
  }

  /** Restores the folders, and runs the world until all members have been started and can reach each other. */
  async begin(random: Random): Promise<void> {
    const site = this.#site;
    const { world } = site;
    site.stage.count(this.#exposed.length > 0 ? "restore-self-sufficient" : "restore-minority");
    site.keepDown([...this.#removed, ...this.#restored]);
    await site.rest(pick(random, [0, 300, 1_500]));
    const apartMs = this.#disturbHealthy(random);
    await site.rest(pick(random, [0, 100]));
    for (const { id, disk, members } of this.#copies) {
      site.note(id, `is restored to voters [${members.voters}], learners [${members.learners}]`);
      world.crash(id, "process");
      world.restore(id, disk);
    }
    if (this.#exposed.length > 0) this.#watch();
    site.release(this.#restored);
    if (random.float() < 0.4) {
      const id = pick(random, this.#restored);
      lasts(site, random.between(0, apartMs + 2_000), () => {
        world.crash(id, pick(random, ["process", "power"] as const));
        world.start(id);
      });
    }
    await site.rest(apartMs);
  }

  /** Returns how long the healthy voters are unreachable. */
  #disturbHealthy(random: Random): number {
    const site = this.#site;
    const { world } = site;
    const healthy = this.#healthy;
    const how = pick(random, ["run", "run", "restart", "start late", "start late", "are cut off"] as const);
    const isApart = how === "start late" || how === "are cut off";
    const forMs = isApart ? random.between(200, pick(random, [2_000, 5_000, 5_000, 20_000])) : 0;
    site.note(undefined, `the healthy voters [${healthy}] ${how}`);
    if (how === "are cut off") {
      const others = world.ids.filter((id) => !healthy.includes(id));
      lasts(site, forMs, world.partition(healthy, others));
    } else if (how !== "run") {
      site.keepDown(healthy);
      for (const id of healthy)
        lasts(site, isApart ? forMs + pick(random, [0, 0, 1_000]) : 0, () => site.release([id]));
    }
    return forMs;
  }

  #watch(): void {
    const site = this.#site;
    const reachability = new Reachability(site, this.#restored, this.#healthy);
    // A node can ask only its members and its host's peers.
    const knowsHealthy = ({ all }: Members): boolean => all.some((id) => this.#healthy.includes(id));
    if (!site.settings.hasPeers && !this.#selfSufficient.every(knowsHealthy)) reachability.hasHeld = false;
    this.#reachability = reachability;
    for (const id of this.#exposed) site.deferrals.set(id, (check) => reachability.ifHeld(check));
  }

  /** Whether a node has the members of a copy, so that it cannot be the group's leader. */
  isBehind(id: NodeId): boolean {
    return this.#site.member(id)?.inspect().members.index !== this.#members.index;
  }

  /** Returns whether this stop may follow from a continuation. It is still a violation if the healthy voters were reachable. */
  onStopped(id: NodeId, error: Error): boolean {
    const names = this.#restored.includes(id) ? ["DivergedError", "FirstMembersError"] : ["DivergedError"];
    if (!this.#reachability || !this.#exposed.includes(id) || !names.includes(error.name)) return false;
    this.#stopped.add(id);
    this.#reachability.ifHeld(() =>
      this.#site.stage.violate("node failed", `${id} could reach the healthy voters, but failed: ${error}`),
    );
    return true;
  }

  /** The nodes that the operator must empty. Undefined while a node has neither caught up with `leader` nor stopped. */
  outcome(leader: NodeId): NodeId[] | undefined {
    const site = this.#site;
    const { term } = site.member(leader)!.status();
    const hasCaughtUp = (id: NodeId): boolean => {
      const member = site.member(id);
      if (member === undefined || this.isBehind(id) || this.#stopped.has(id)) return false;
      const { log, commitIndex } = member.inspect();
      return !member.status().isRestoring && log.term(commitIndex) === term;
    };
    const left = [...new Set([...this.#restored, ...this.#exposed])].filter((id) => !hasCaughtUp(id));
    // The learners of a continuation that has stopped are emptied with it.
    const hasEnded = this.#restored.some((id) => this.#stopped.has(id));
    const isDue = (id: NodeId): boolean =>
      this.#stopped.has(id) || (hasEnded && !this.#restored.includes(id));
    return left.every(isDue) && !this.#reachability?.isUndecided ? left : undefined;
  }

  /** Waits until the restored nodes that have caught up have stored another entry. Before that, a crash could undo their confirmation. */
  async isStored(diverged: readonly NodeId[]): Promise<boolean> {
    const site = this.#site;
    const checks = this.#restored
      .filter((id) => !diverged.includes(id))
      .map((id) => {
        const member = site.member(id)!;
        const { lastIndex } = member.inspect().log;
        return (): boolean => site.member(id) === member && member.inspect().stableIndex > lastIndex;
      });
    return site.world.until(() => checks.every((check) => check()), 2_000);
  }

  /** From now on, all nodes are judged as always, and the removed nodes may run. */
  end(): void {
    this.#reachability?.close();
    this.#site.deferrals.clear();
    this.#site.release(this.#removed);
  }
}
