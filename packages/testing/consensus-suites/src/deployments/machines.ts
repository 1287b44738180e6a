import type { NodeId } from "@coterie/ports";
import { pick, type Release } from "@coterie/simulation";
import { type Callers, wait } from "./callers.ts";
import { type Group, patienceMs, type Site } from "./site.ts";

/** Ends the operator's step, because a member has reported a mistake. */
export class Alarm extends Error {}

/** What happens to a node's folder while the node is down. */
export type Folder = "kept" | "emptied" | "moved" | "copied twice";

/** Stops and starts machines as the manual says: one at a time, and the next only when the last is ready. */
export class Machines {
  readonly #site: Site;
  readonly #callers: Callers;

  constructor(site: Site, callers: Callers) {
    this.#site = site;
    this.#callers = callers;
  }

  async stop(id: NodeId): Promise<void> {
    const site = this.#site;
    const how = pick(site.random, ["close", "close", "process", "power"] as const);
    site.note(`stops ${id} (${how})`);
    site.stage.count(how);
    site.serving.delete(id);
    if (how === "close") await site.call(id, (node) => node.shutDown());
    site.world.crash(id, how === "power" ? how : "process");
  }

  async start(id: NodeId, release: Release): Promise<void> {
    const site = this.#site;
    site.note(`starts ${id} in release ${release}`);
    site.start(id, release);
    await site.until(() => site.world.node(id) !== undefined || site.stops.has(id));
  }

  async restart(id: NodeId, release: Release, folder: Folder = "kept"): Promise<void> {
    await this.replaceProcess(id, release, folder);
    await this.awaitReady([id]);
  }

  /** Like `restart`, but does not wait until the node is ready. */
  async replaceProcess(id: NodeId, release: Release, wanted: Folder = "kept"): Promise<void> {
    const site = this.#site;
    const { world, members } = site;
    // A group waits if half of its folders are empty.
    const folder = wanted === "emptied" && members.length < 3 ? "kept" : wanted;
    const first = folder === "copied twice" ? world.backUp(id) : undefined;
    if (first) await this.#fillLogs(id);
    site.mayMeetSecondRelease ||= release === 2 && folder !== "emptied";
    await this.stop(id);
    if (folder !== "kept") {
      site.note(`has ${folder} its folder`);
      site.stage.count(folder);
      site.removedBeforeLoss = site.removed.length;
      for (const group of site.groups.values()) if (!group.isOpen) group.displaced.add(id);
      const { files, folders } = world.backUp(id);
      if (folder === "emptied") world.wipe(id);
      // The second pass of a copy deletes nothing.
      else
        world.restore(id, {
          files: new Map([...(first?.files ?? []), ...files]),
          folders: folders.union(first?.folders ?? folders),
        });
      // A copy goes on alone only if its group never had a second member.
      if (members.length === 1 && !site.wasAlwaysAlone) world.adopt(id);
    }
    await site.sleep(pick(site.random, [0, 200, 2_000]));
    await this.start(id, release);
  }

  /** Restarts these nodes at once, and does not wait until they are ready. */
  async restartTogether(ids: readonly NodeId[], releaseOf: (id: NodeId) => Release): Promise<void> {
    this.#site.mayMeetSecondRelease ||= ids.some((id) => releaseOf(id) === 2);
    await Promise.all(ids.map((id) => this.stop(id)));
    await Promise.all(ids.map((id) => this.start(id, releaseOf(id))));
  }

  /** A member is ready once it has answered and has its vote. Its node then gets calls. Throws `Alarm`. */
  async awaitReady(ids: readonly NodeId[], groups: readonly Group[] = this.#site.openGroups): Promise<void> {
    for (const id of ids) {
      for (const group of groups)
        await this.persist(`${group.name} is not ready on ${id}`, () => this.#whyUnready(id, group));
      this.#site.serving.add(id);
    }
  }

  /** Repeats `attempt` until it returns no reason for a failure. Throws `Alarm`. */
  async persist(what: string, attempt: () => Promise<unknown>): Promise<void> {
    const site = this.#site;
    const endMs = site.world.now + patienceMs / 2;
    for (;;) {
      const reason = await attempt();
      if (site.isAlarmed) throw new Alarm();
      if (!reason) return;
      if (site.world.now > endMs - patienceMs / 3) site.answerWait(reason);
      if (site.world.now > endMs) site.violate("no progress", `${what}: ${reason}`);
      await site.sleep(200);
    }
  }

  async #whyUnready(id: NodeId, group: Group): Promise<unknown> {
    const site = this.#site;
    const member = site.world.node(id)?.members.get(group.name);
    if (!member) return "it is not open";
    // A service may let another member answer the read.
    const error =
      (await site.call(id, () => member.barrier(wait))).error ??
      (await this.#callers.read(id, group, "ledger")).error;
    return error ?? (member.status().lostDiskSeenBy && "it has no vote");
  }

  /** Lets a node drop several segments of its journals. */
  async #fillLogs(id: NodeId): Promise<void> {
    const callers = this.#callers;
    const memo = "x".repeat(1_800);
    for (const group of this.#site.openGroups) {
      const commands = Array.from({ length: 40 }, () => ({ ...callers.command("forget"), memo }));
      await Promise.all(commands.map((command) => callers.propose(id, group, command)));
      await this.#site.call(id, ({ members }) => members.get(group.name)!.takeSnapshot(wait));
    }
    await this.#site.sleep(1_000);
  }
}
