// The drills of a replicated log without a cluster.
import type { Log } from "../calm/log.ts";
import type { Operation, Workload } from "../calm/program.ts";
import { type Cost, type Fault, faults, readCosts } from "./costs.ts";
import { journalFor, on, pick, play, runDrill, type Stage, sleep, until } from "./drill.ts";

interface Program<Host, Call> {
  readonly name: string;
  /** The page with the table. Each suite names it, so that only its own project's cache depends on the page. */
  readonly page: URL;
  node(host: Host, voters: readonly string[], sizes?: { journalSegmentBytes: number }): Promise<Log>;
  readonly workload: Workload<Log, Call>;
}

interface Settings {
  readonly fault: Fault;
  readonly at: "leader" | "follower";
}

export function logDrills<Host, Call>({ page, ...program }: Program<Host, Call>) {
  const costs = readCosts(page);
  return {
    ...program,
    node(): never {
      throw new Error("A drill cannot run without its script.");
    },
    nodes: [3, 3, 5],
    settings: { fault: faults, at: ["leader", "leader", "follower"] },
    faults: "nothing" as const,
    calls: 0,
    script(plan: { readonly nodes: number; readonly settings?: object | undefined }) {
      const settings = plan.settings as Settings;
      const history: Operation<Call>[] = [];
      const voters = Array.from({ length: plan.nodes }, (_, i) => `n${i + 1}`);
      return {
        machines: [],
        history,
        world: {
          hints: {},
          machines: { health: true },
          start: (host: Host) => program.node(host, voters, journalFor(settings.fault)),
        },
        run: (stage: Stage<Log>) =>
          play(stage, () => drill(stage, settings, costs[settings.fault], program.workload, history)),
      };
    },
  };
}

async function drill<Call>(
  stage: Stage<Log>,
  { fault, at }: Settings,
  cost: Cost,
  workload: Workload<Log, Call>,
  history: Operation<Call>[],
): Promise<void> {
  const { world } = stage;
  const random = world.random.fork("calls");
  const leads = (id: string): boolean => world.node(id)?.status().role === "leader";
  await until(world, "a leader", () => world.ids.some(leads));
  await sleep(world, 2_000);
  const victim = pick(
    random,
    world.ids.filter((id) => leads(id) === (at === "leader")),
  );
  const others = world.ids.filter((id) => id !== victim);
  const pauseMs = at === "leader" ? cost.logLeaderMs : cost.followerMs;
  let index = 0;
  const call = async (id: string, input: Call): Promise<void> => {
    const begun = { process: `${id}.${index++}`, input, invokedAt: world.now };
    const text = `${fault} of the ${at} ${victim}: ${JSON.stringify(input)} at ${id}, begun at ${world.now} ms`;
    try {
      const output = await on(world, id, (log) => workload.perform(log, input, {}));
      history.push({ ...begun, completedAt: world.now, outcome: "ok", output });
    } catch (error) {
      stage.violate("call failed", `${text}: ${error}`);
    }
    const tookMs = world.now - begun.invokedAt;
    if (tookMs > pauseMs) stage.violate("long pause", `${text}, took ${tookMs} of ${pauseMs} ms`);
  };
  stage.count(`${fault} of a ${at}`);
  await runDrill(world, {
    fault,
    victim,
    pauseMs: cost.logLeaderMs,
    withoutSuccessor: () => (others.some(leads) ? [] : ["the log"]),
    call: () => call(pick(random, others), workload.draw(random, { client: index, index })),
    close: (log) => log[Symbol.asyncDispose](),
    write: (key) => on(world, others[0]!, (log) => log.propose({ key, by: 0 })),
    remove: () => on(world, world.ids.find(leads)!, (log) => log.remove(victim)),
  });
  const settledAt = world.now;
  for (const id of fault === "removal" ? others : world.ids)
    for (const input of workload.final?.calls ?? []) await call(id, input);
  const wrong = workload.judge!(history, { settledAt });
  if (wrong !== undefined) stage.violate("history", wrong);
}
