// A job that a step has added belongs to its run.
import type { MessageInfo } from "@coterie/queue";
import type { ConsoleCluster } from "../console-cluster.ts";
import type { TextCell } from "../panel.ts";
import { defaultPrefix, nameText, runLink, typeText } from "./inspection.ts";

interface Owner {
  readonly type: string;
  readonly id: string;
}

export const handledText = "Its run has handled this failure. Retry the run instead.";

export function ownerIn(value: unknown): Owner | undefined {
  const { type, id } = (value ?? {}) as Partial<Owner>;
  return typeof type === "string" && typeof id === "string" ? { type, id } : undefined;
}

export const ownerOf = ({ body }: Pick<MessageInfo, "body">): Owner | undefined =>
  typeof body === "object" && body !== null && "input" in body && "run" in body
    ? ownerIn(body.run)
    : undefined;

/** Whether the job has failed, and its run has gone on without it. */
export const isHandled = (message: MessageInfo | undefined): boolean =>
  !!message?.death && "isFinal" in message.death && message.death.isFinal === true;

/** A job does not know the prefix of its run. So each prefix with such a run gets a link. */
export async function runCells(
  { inspector }: ConsoleCluster,
  { type, id: name }: Owner,
  signal: AbortSignal,
): Promise<TextCell[]> {
  // The console's token may cover only the jobs.
  const types = (await inspector?.types({ signal }).catch(() => [])) ?? [];
  const all = types.filter((one) => one.type === type).map(({ prefix }) => ({ prefix, type, name }));
  const runs = all.length > 1 ? await Promise.all(all.map((one) => inspector!.run(one, { signal }))) : all;
  const found = runs.filter((run) => run !== undefined);
  return (found.length > 0 ? found : [{ prefix: defaultPrefix, type, name }]).map((run) => ({
    text: `${typeText(run)} ${nameText(run)}`,
    link: runLink(run),
  }));
}
