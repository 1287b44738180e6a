// A webhook that arrives twice must start no second run, and add no second job.
import type { Operation } from "@coterie/simulation";
import { type Call, hasOwnId } from "../workload/calls.ts";
import { type Deployment, Violation } from "./deployment.ts";
import { shortPeriodMs } from "./settings.ts";

/** Starts each finished id again. */
export async function auditFinishedIds(deployment: Deployment): Promise<void> {
  const finished = new Set(await deployment.on("web", ({ application }) => application.finished()));
  const calls = deployment.history.filter(({ input }) => hasOwnId(input) && finished.has(input.id));
  const areNew = await deployment.on("web", ({ application }) =>
    Promise.all(calls.map(({ input }) => application.startAgain(input))),
  );
  if (areNew.includes(false)) deployment.did("refuse a finished id");
  for (const call of calls.filter((_, i) => areNew[i])) judgeForgotten(deployment, call);
}

function judgeForgotten(deployment: Deployment, { input: { op, id }, invokedAt }: Operation<Call>): void {
  const { world, settings } = deployment;
  if (settings.periods === "short" && world.now - invokedAt + deployment.skewMs >= shortPeriodMs)
    return deployment.did("free an id after its time");
  throw new Violation("forgotten id", `${op} ${id} from ${invokedAt} ms has finished, and could start again`);
}
