// Releases that break the manual's rules. A node with such a release may stop or stay unready. But no answer may be wrong, the
// shards must go on writing, and the last release must heal the cluster.
import type { NodeId, Random } from "@coterie/host";
import { pick, shuffle } from "@coterie/simulation";
import type { Code, Mistake } from "../accounts.ts";
import type { Run } from "../run.ts";
import type { Callers } from "./callers.ts";
import type { Routines } from "./routines.ts";

/** The errors with which a node may stop, because they name a mistake. */
export const namesMistake = (error: unknown): boolean =>
  ["ChangedReplayError", "OptionError"].includes(Object(error).name);

/** What a node's log or error must mention. */
const causes: Readonly<Record<Mistake["is"], RegExp>> = {
  sortingQuery: /query|queries/,
  countedField: /existing command/,
  changedApply: /existing command/,
  forgottenVersion: /version|existing command/,
  changedShardKey: /shardKey/,
};

/** Members store and compare the hashes of their states within this time. */
const noticeMs = 4_000;

export class Mistakes {
  readonly #run: Run;
  readonly #callers: Callers;
  readonly #routines: Routines;

  constructor(run: Run, callers: Callers, routines: Routines) {
    [this.#run, this.#callers, this.#routines] = [run, callers, routines];
  }

  sortInQuery(random: Random): Promise<void> {
    return this.#make({ is: "sortingQuery" }, random);
  }

  /** An existing command counts in a new field. */
  countInNewField(random: Random): Promise<void> {
    return this.#make({ is: "countedField" }, random);
  }

  changeShardKey(random: Random): Promise<void> {
    return this.#make({ is: "changedShardKey" }, random);
  }

  /** A new command comes without a raised `version`. */
  forgetVersion(random: Random): Promise<void> {
    const { version } = this.#run.operator.release.code;
    return this.#make({ is: "forgottenVersion" }, random, { newestCommand: version + 0.5 });
  }

  /** Only commands of the past get another effect, so that the checks know each right answer. The release may also add a field. */
  async changeApply(random: Random): Promise<void> {
    const { cluster, operator } = this.#run;
    const ids = new Set(cluster.shards.flatMap(({ history }) => history.map(({ id }) => id)));
    await operator.rest(noticeMs);
    const stateFields = operator.release.code.stateFields + random.between(0, 1);
    await this.#make({ is: "changedApply", ids }, random, { stateFields });
  }

  /** The rollout halts at the first node that does not become ready. Some deployments give each node an empty folder. */
  async #make(mistake: Mistake, random: Random, change: Partial<Code> = {}): Promise<void> {
    const run = this.#run;
    const { cluster, operator } = run;
    const last = operator.release;
    const empties = random.float() < 0.4;
    cluster.mistake = mistake;
    operator.release = { ...last, code: { ...last.code, ...change, mistake } };
    const deployed: NodeId[] = [];
    for (const id of shuffle(random, cluster.ids).slice(pick(random, [0, 0, 1]))) {
      deployed.unshift(id);
      await operator.stop(id);
      if (empties) operator.empty(id);
      else operator.restart(id, "deploy a mistake");
      if (await this.#staysReady(id)) continue;
      await this.#checkReason(id, mistake);
      break;
    }
    await run.demand(() => this.#whyNoWrite(random), "writes stop", 10_000);
    operator.release = last;
    cluster.stage.count("roll back");
    for (const id of deployed) if (!cluster.stage.stop()) await this.#routines.restartNode(id, "restart");
    await operator.rest(noticeMs);
    await run.demand(() => this.#callers.whyBusy);
    cluster.mistake = undefined;
    this.#callers.readAll();
  }

  async #staysReady(id: NodeId): Promise<boolean> {
    const { cluster, operator } = this.#run;
    const { stage } = cluster;
    const endMs = stage.world.now + 10_000;
    while ((await this.#routines.whyUnready(id)) !== undefined) {
      if (stage.world.now >= endMs || !stage.world.isUp(id) || stage.stop()) return false;
      await operator.rest(200);
    }
    this.#callers.readAll();
    await operator.rest(noticeMs);
    return (await this.#routines.whyUnready(id)) === undefined;
  }

  /** A node that refuses a release must tell the operator what is wrong with it. */
  async #checkReason(id: NodeId, { is }: Mistake): Promise<void> {
    const { stage, machines } = this.#run.cluster;
    const failure = stage.world.failures.findLast(({ node }) => node === id)?.error;
    const said = [failure, await this.#routines.whyUnready(id), ...machines.get(id)!.warnings!]
      .filter(Boolean)
      .join("\n");
    if (!causes[is].test(said))
      stage.violate("unnamed mistake", `${id} is not ready, and says only: ${said}`);
  }

  async #whyNoWrite(random: Random): Promise<string | undefined> {
    const { cluster, operator, clients } = this.#run;
    if (cluster.serving.length === 0) return "no node serves";
    return operator.ask(pick(random, cluster.serving).host.id, (node) => clients.probe(node, node.bank));
  }
}
