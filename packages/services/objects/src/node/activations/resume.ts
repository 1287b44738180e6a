// Tells a run that its work has ended. The work keeps the run awake on this node, so the first attempt goes straight into its queue.
import type { Request, Verdict } from "../../core/calls/messages.ts";
import { isFailure } from "../../core/calls/outcome.ts";
import type { ObjectKeys } from "../../core/keys.ts";
import { resumeMethod } from "../../core/runtime.ts";
import type { Parts } from "../parts.ts";

interface AwakeRun {
  readonly keys: ObjectKeys;
  add(job: {
    request: Request;
    version: number;
    deadline: number;
    respond: (verdict: Verdict) => void;
  }): void;
}

/** Implements `Runtime.resume`. If the attempt has no outcome, an ordinary call finds the run's node and retries. */
export function resume(parts: Parts, run: AwakeRun, version: number, signal: AbortSignal): Promise<boolean> {
  const { host, objects, options } = parts;
  const { type, name } = run.keys;
  return new Promise((resolve) => {
    const fail = (): void => resolve(false);
    if (signal.aborted) return fail();
    const respond = (verdict: Verdict): void => {
      signal.removeEventListener("abort", fail);
      if ("outcome" in verdict) resolve(!isFailure(verdict.outcome));
      else objects.call(type, name, resumeMethod, [], { signal }).then(() => resolve(true), fail);
    };
    signal.addEventListener("abort", fail);
    const deadline = host.clock.now() + options.timeoutMs;
    run.add({ request: requestOf(parts, run.keys, version), version, deadline, respond });
  });
}

/** The record keeps no outcome of this call. So the request has no session, and is newer than all that the record has forgotten. */
function requestOf({ session, options }: Parts, { type, name }: ObjectKeys, version: number): Request {
  return {
    kind: "call",
    session: "",
    attempt: 0,
    number: 0,
    floor: 0,
    since: Number.POSITIVE_INFINITY,
    to: session,
    type,
    name,
    version,
    method: resumeMethod,
    values: [],
    id: undefined,
    ageMs: undefined,
    chain: [],
    isRetry: false,
    timeoutMs: options.timeoutMs,
    usesReserve: true,
  };
}
