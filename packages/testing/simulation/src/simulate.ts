import { checkNode } from "@coterie/node-kit";
import { drawPlan } from "./plan/draw.ts";
import type { Plan } from "./plan/plan.ts";
import { type Outcome, runPlan } from "./plan/run.ts";
import { Shrinker, type ShrinkOptions } from "./plan/shrink.ts";
import { runTwice } from "./plan/twice.ts";
import { drawDiagram } from "./report/diagram.ts";
import { shivizLog } from "./report/shiviz.ts";
import { noChecks, tellStory } from "./report/story.ts";
import type { Suite } from "./suite.ts";

/** Options of `simulate`, in addition to the suite. */
export interface SimulateOptions<Call = unknown> {
  /** The seed used to generate the run. Ignored if there is a plan. Default: 0. */
  readonly seed?: number | undefined;
  /** A plan to run instead of one drawn from the seed, such as a saved plan. */
  readonly plan?: Plan<Call> | undefined;
  /** Runs everything twice and compares each event. Default: false. */
  readonly twice?: boolean | undefined;
}

/** The result of `simulate`. */
export interface Report<Call = unknown> extends Outcome<Call> {
  readonly ok: boolean;
  readonly seed: number;
  readonly plan: Plan<Call>;
  /** Describes the run. Use it as the message of a failing assertion. */
  readonly story: string;
  /** Searches for a smaller plan with the same violation, and returns its report. Without a violation, returns this report. */
  shrink(options?: ShrinkOptions): Promise<Report<Call>>;
  /** One self-contained HTML page, in which you can step through the run and read its messages. */
  diagram(): Promise<string>;
  /** The trace as a log that ShiViz reads. */
  shiviz(): Promise<string>;
}

/**
 * Draws a plan from a seed, runs it, and checks the result. If there is a violation, the run is repeated with a trace, which
 * the story needs.
 *
 * Throws `WorldOptionsError` for invalid options. Violations do not throw. They are in the report.
 */
export async function simulate<Node, Call>(
  options: Suite<Node, Call> & SimulateOptions<Call>,
): Promise<Report<Call>> {
  checkNode();
  const plan = options.plan ?? drawPlan(options, options.seed ?? 0);
  if (!hasChecks(options))
    globalThis.process?.emitWarning?.(`simulate: ${options.name}: ${noChecks}`, {
      code: "CHECKER_INCOMPLETE",
    });
  if (options.livenessMs === 0 && options.workload.final !== undefined)
    globalThis.process?.emitWarning?.(
      `simulate: ${options.name}: the workload's final calls are not made, because livenessMs is 0`,
      { code: "CHECKER_INCOMPLETE" },
    );
  const outcome = await (options.twice ? runTwice : runPlan)(options, plan);
  const failed = outcome.violation !== undefined && outcome.violation.kind !== "not deterministic";
  const traced = failed ? await runPlan(options, plan, { trace: true }) : outcome;
  return reportOn(options, plan, { ...outcome, trace: traced.trace });
}

function hasChecks<Node, Call>({ workload, invariants, converged, script }: Suite<Node, Call>): boolean {
  return [workload.judge, invariants, converged, script].some((check) => check !== undefined);
}

function reportOn<Node, Call>(
  suite: Suite<Node, Call>,
  plan: Plan<Call>,
  outcome: Outcome<Call>,
): Report<Call> {
  const traced = async (): Promise<Outcome<Call>> =>
    outcome.trace ? outcome : await runPlan(suite, plan, { trace: true });
  const report: Report<Call> = {
    ...outcome,
    ok: outcome.violation === undefined,
    seed: plan.seed,
    plan,
    warnings: outcome.warnings ?? [],
    story: tellStory(plan, outcome, hasChecks(suite)),
    async shrink(options) {
      if (outcome.violation === undefined) return report;
      const smaller = await new Shrinker(suite, plan, outcome.violation, options).run();
      return simulate({ ...suite, plan: smaller.plan });
    },
    diagram: () => drawDiagram(suite, report),
    shiviz: async () => shivizLog((await traced()).trace?.entries ?? []),
  };
  return report;
}
