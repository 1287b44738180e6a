// What the work of a step gets, and what happens around that work.
import { sleep } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { ChunkWriter } from "@coterie/service-kit/internal";
import { isNamed } from "../../core/error-names.ts";
import { decode, encodePart } from "../../core/values/json.ts";
import type { CallOptions, Objects } from "../../definition.ts";
import { durationMsMax } from "../limits.ts";
import type { Address, Written } from "../state.ts";
import type { WorkflowStep } from "../types.ts";

/** Ends an attempt without a failure. It never reaches the workflow's function. */
export class Postponement extends Error {
  readonly until: number;

  constructor(until: number) {
    super("The step was postponed.");
    this.until = until;
  }
}

export interface Attempt extends Pick<WorkflowStep, "idempotencyKey" | "attempt" | "signal" | "objects"> {
  readonly onKeyRead: () => void;
  readonly address: Address;
  readonly written: Written;
  /** When the function has started the step. */
  readonly firstAt: number;
}

const resendMs = 200;

/** Calls `work`, and stores its chunks before the attempt ends. Throws `Postponement`, even if the work has caught it. */
export async function runAttempt(given: Attempt, work: (step: WorkflowStep) => unknown): Promise<unknown> {
  const { idempotencyKey, attempt, signal, objects, firstAt } = given;
  const { clock } = objects.host;
  let writer: ChunkWriter<unknown> | undefined;
  let postponement: Postponement | undefined;
  const getWriter = (): ChunkWriter<unknown> => (writer ??= writerOf(given));
  let isOver = false;
  const step: WorkflowStep = {
    idempotencyKey,
    attempt,
    signal,
    objects: attempt > 1 ? withAge(objects, firstAt) : objects,
    write(chunk) {
      signal.throwIfAborted();
      if (isOver) throw new OptionError("write was called after its step had ended. Is an await missing?");
      const text = encodePart(chunk, "A chunk");
      return getWriter().write(decode(text), Buffer.byteLength(text));
    },
    postpone(due) {
      postponement = new Postponement(timeOf(clock, due));
      throw postponement;
    },
  };
  refuseKey(step, () => {
    given.onKeyRead();
    return step.postpone(0);
  });
  try {
    const value = await work(step);
    if (postponement) throw postponement;
    if (writer) await writer.close();
    return value;
  } catch (error) {
    await writer?.close().catch(() => {});
    throw postponement ?? error;
  } finally {
    isOver = true;
  }
}

/** Work that passed on a missing `key` as its idempotency key would have no protection. Copying the context does not read it. */
export function refuseKey<Context extends object>(context: Context, refuse: () => never): Context {
  return Object.defineProperty(context, "key", { get: refuse });
}

function timeOf(clock: Clock, due: number | Date): number {
  const now = Math.floor(clock.wall());
  const ms = typeof due === "number" ? due : due?.getTime?.() - now;
  if (ms <= durationMsMax) return now + Math.max(0, Math.ceil(ms));
  throw new OptionError(
    `postpone takes milliseconds or a Date, at most 100 years ahead, not ${String(due)}.`,
  );
}

/** Batches are numbered, so a batch whose call has no result can be sent again. */
function writerOf({ address, attempt, signal, objects, written }: Attempt): ChunkWriter<unknown> {
  const { clock } = objects.host;
  return new ChunkWriter(clock, async (chunks) => {
    const args = [address, attempt, ++written.batches, chunks];
    for (;;)
      try {
        return await objects.call(address.type, address.id, "_write", args, { signal });
      } catch (error) {
        if (signal.aborted || !isNamed(error, "TimeoutError", "BusyError", "OutcomeUnknownError"))
          throw error;
        await sleep(clock, resendMs, signal);
      }
  });
}

/** Tells each object that a call with an id may repeat one from `firstAt`. An object that has forgotten such ids then refuses it. */
function withAge(objects: Objects, firstAt: number): Objects {
  const aged = (options: CallOptions | undefined): CallOptions | undefined =>
    options?.id === undefined
      ? options
      : { ageMs: Math.max(0, objects.host.clock.wall() - firstAt), ...options };
  const call: Objects["call"] = (type, name, method, args, options) =>
    objects.call(type, name, method, args, aged(options));
  return new Proxy(objects, {
    get(target, name) {
      const member = name === "call" ? call : Reflect.get(target, name);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}
