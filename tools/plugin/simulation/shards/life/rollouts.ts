// The user's next releases. Each goes to one node after another, and some are rolled back.
import { commitAll } from "@coterie/commit";
import type { NodeId, Random } from "@coterie/host";
import { pick, shuffle } from "@coterie/simulation";
import type { Code } from "../accounts.ts";
import { type Addition, logOf, type Texts } from "../additions.ts";
import { whyZoneIsVital } from "../checks.ts";
import type { Bank, Release, ShardNode } from "../cluster.ts";
import { connectFromOutside } from "../gateway.ts";
import type { Run } from "../run.ts";
import type { Callers } from "./callers.ts";
import type { Routines } from "./routines.ts";

/** For this long, a member's confirmation of a version outlives its rollback. */
const confirmationMs = 10_000;

interface Rollout {
  /** Whether the operator may add, remove or replace a node in the middle. */
  readonly changesNodes?: boolean;
  readonly mayRollBack?: boolean;
}

export class Rollouts {
  readonly #run: Run;
  readonly #callers: Callers;
  readonly #routines: Routines;
  /** What was written to each addition since it has begun. */
  readonly #texts: Map<Addition, string[]> = new Map();
  readonly #drops: Map<Addition, number> = new Map();

  constructor(run: Run, callers: Callers, routines: Routines) {
    [this.#run, this.#callers, this.#routines] = [run, callers, routines];
  }

  get #release(): Release {
    return this.#run.operator.release;
  }

  /** Restarts nodes with the current release, until only `left` lack it. */
  async #restartOutdated(random: Random, left = 0): Promise<void> {
    const { operator, cluster } = this.#run;
    const how = pick(random, ["restart", "restart", "kill"] as const);
    for (const id of shuffle(random, operator.outdated).slice(left)) {
      if (cluster.stage.stop()) return;
      await this.#routines.restartNode(id, how);
      this.#callers.readAll();
      await operator.rest(pick(random, [0, 0, 1_000]));
    }
  }

  async #roll(
    change: Partial<Release>,
    random: Random,
    { changesNodes = true, mayRollBack = true }: Rollout = {},
  ): Promise<void> {
    const { operator, cluster } = this.#run;
    const last = operator.release;
    operator.release = { ...last, ...change };
    await this.#restartOutdated(random, random.between(0, cluster.ids.length - 1));
    await operator.rest(pick(random, [0, 3_000]));
    if (changesNodes && random.float() < 0.4) await this.#changeNodes(random);
    if (mayRollBack && random.float() < 0.3) {
      cluster.stage.count("roll back");
      const hasRaised = operator.release.code.version > last.code.version;
      operator.release = last;
      await this.#restartOutdated(random);
      if (hasRaised) await operator.rest(confirmationMs);
    }
    await this.#restartOutdated(random);
    await this.#routines.finishRemoval(random);
  }

  async #changeNodes(random: Random): Promise<void> {
    const { ids } = this.#run.cluster;
    const change = pick(random, ["add", "remove", "replaceFolder"] as const);
    if (change !== "remove") await this.#routines[change](random);
    else if (ids.length > 3) await this.#routines.beginRemoval(pick(random, ids), random);
  }

  #rollCode(change: Partial<Code>, random: Random, rollout?: Rollout): Promise<void> {
    return this.#roll({ code: { ...this.#release.code, ...change } }, random, rollout);
  }

  rewordRefusal(random: Random): Promise<void> {
    return this.#rollCode({ wording: this.#release.code.wording + 1 }, random);
  }

  /** Results and events get one more field. */
  addReplyField(random: Random): Promise<void> {
    return this.#rollCode({ replyFields: this.#release.code.replyFields + 1 }, random);
  }

  addStateField(random: Random): Promise<void> {
    return this.#rollCode({ stateFields: this.#release.code.stateFields + 1 }, random);
  }

  /** Each upgraded node uses the new form of the query at once. */
  changeQuery(random: Random): Promise<void> {
    const version = this.#release.code.version + 1;
    return this.#rollCode({ version, newestQuery: version }, random);
  }

  /** The callers use the command once all nodes know it. */
  async addCommand(random: Random): Promise<void> {
    const version = this.#release.code.version + 1;
    await this.#rollCode({ version, newestCommand: version }, random);
    this.#callers.newestCommand = this.#release.code.newestCommand;
  }

  /** The shards whose replicas are all upgraded take the new command, while the nodes change. */
  async useCommandEarly(random: Random): Promise<void> {
    const { operator, cluster, clients } = this.#run;
    await this.#routines.growTo(4, random);
    const { code } = this.#release;
    const version = code.version + 1;
    operator.release = { ...this.#release, code: { ...code, version, newestCommand: version } };
    this.#callers.newestCommand = version;
    await this.#restartOutdated(random, 1);
    for (const { number: account } of cluster.shards)
      this.#callers.place(clients.order([{ account, amount: 1, since: version }], clients.newKey()));
    await operator.rest(1_000);
    const upgraded = cluster.ids.filter((id) => !operator.outdated.includes(id));
    if (cluster.ids.length > 3) await this.#routines.beginRemoval(pick(random, upgraded), random);
    await this.#restartOutdated(random);
    await this.#routines.finishRemoval(random);
  }

  changeOptions(random: Random): Promise<void> {
    return this.#roll({ options: this.#run.operator.drawOptions(random) }, random);
  }

  /** A larger cluster gets five replicas, so that it is safer. */
  async raiseReplicas(random: Random): Promise<void> {
    const { cluster } = this.#run;
    await this.#routines.growTo(7, random);
    const rollout = { changesNodes: false, mayRollBack: false };
    await this.#roll({ options: { ...this.#release.options, replicas: 5 } }, random, rollout);
    await this.#run.demand(() => whyZoneIsVital(cluster), "vital zone");
  }

  /** A client repeats a command after the schema of commands has got a field with a default. */
  async addDefault(random: Random): Promise<void> {
    const run = this.#run;
    const { cluster, clients } = run;
    const { world } = cluster.stage;
    if (this.#release.defaults === undefined)
      await this.#roll({ defaults: 0 }, random, { mayRollBack: false });
    // The client's key is its own, so the other callers cannot repeat this order.
    const order = clients.order([{ account: clients.drawAccount(), amount: 1 }], undefined);
    const send = async (): Promise<void> => {
      const error = await world.call(world.ids.at(-1)!, async (node: ShardNode) => {
        await using outside = connectFromOutside(node.host, cluster.ids, order.id);
        return await clients.send(node, outside, order, 10_000);
      });
      if (error) cluster.stage.violate("repeated call fails", `${order.id} of a client gets ${error}`);
    };
    await send();
    await this.#roll({ defaults: this.#release.defaults! + 1 }, random, { changesNodes: false });
    if (world.now < order.calls[0]!.invokedAt + cluster.lowest.keyTimeoutMs) await send();
  }

  addService(random: Random): Promise<void> {
    return this.#add("service", random);
  }

  addGroup(random: Random): Promise<void> {
    return this.#add("group", random);
  }

  async addParticipant(random: Random): Promise<void> {
    if (this.#run.cluster.settings.transfers) await this.#add("participant", random);
  }

  dropService(random: Random): Promise<void> {
    return this.#drop("service", random);
  }

  dropGroup(random: Random): Promise<void> {
    return this.#drop("group", random);
  }

  /** An addition must begin empty, and then have all that was written to it, through any node. */
  async #add(name: Addition, random: Random): Promise<void> {
    const { additions } = this.#release;
    const { cluster, operator } = this.#run;
    if (!additions.includes(name))
      await this.#roll({ additions: [...additions, name] }, random, { mayRollBack: false });
    const text = `a text of ${Math.round(cluster.stage.world.now)}`;
    const write = async ({ stack, bank }: Required<ShardNode>): Promise<void> => {
      const texts = await textsOf(name, stack, bank);
      if (name === "participant") await commitAll(bank.coordinator!, [texts.stage(text)], { key: text });
      else await texts.propose(text);
    };
    const id = pick(random, cluster.ids);
    if (!(await this.#run.demand(() => operator.ask(id, write)))) return;
    this.#texts.getOrInsert(name, []).push(text);
    await this.checkAdditions();
  }

  async checkAdditions(): Promise<void> {
    const { cluster, operator } = this.#run;
    for (const [name, written] of this.#texts)
      for (const id of cluster.ids) {
        const check = async ({ stack, bank }: Required<ShardNode>): Promise<void> => {
          // A write without a key may have been repeated.
          const found = [...new Set(await (await textsOf(name, stack, bank)).read(null))];
          if (String(found) !== String(written))
            cluster.stage.violate("wrong answer", `the ${name} has [${found}] on ${id}, not [${written}]`);
        };
        await this.#run.demand(() => operator.ask(id, check));
      }
  }

  /** After a drop, no folder may keep the data. The name may then be used again. */
  async #drop(name: Addition, random: Random): Promise<void> {
    const run = this.#run;
    const { cluster, operator } = run;
    await this.#add(name, random);
    const additions = this.#release.additions.filter((one) => one !== name);
    await this.#roll({ additions }, random, { changesNodes: false, mayRollBack: false });
    await run.demand(() => operator.ask(pick(random, cluster.ids), ({ stack }) => stack.drop(name)));
    const drops = this.#drops.get(name) ?? 0;
    const whyKept = (id: NodeId): Promise<string | undefined> =>
      operator.ask(id, async ({ host }) => {
        const reading = cluster.protocol.readLog(host.disk, { group: logOf(name, drops) });
        const records = await Array.fromAsync(reading).catch(() => []);
        if (records.length > 0)
          throw new Error(`it still has ${records.length} entries of the dropped ${name}`);
      });
    for (const id of cluster.ids) await run.demand(() => whyKept(id), "dropped data stays");
    this.#drops.set(name, drops + 1);
    this.#texts.delete(name);
    if (random.float() < 0.5) await this.#add(name, random);
  }
}

async function textsOf(name: Addition, stack: Required<ShardNode>["stack"], bank: Bank): Promise<Texts> {
  return (
    name === "participant" ? bank.participant : await stack.waitFor(name, { timeoutMs: 5_000 })
  ) as Texts;
}
