import type { TraceContext } from "@coterie/service-kit/internal";
import type { Outcome } from "./outcome.ts";
import type { CallId } from "./sessions.ts";

/** What a call from a method tells its object about that method's call. */
export interface InnerFields {
  /** Identifies the outer call, in all its runs. */
  readonly origin: string;
  /** The inner calls that have led to this one, and then this one. Each is the origin of its caller, a dot, and its key. */
  readonly via: readonly string[];
  /** If the call fails, its outcome is stored under this id. The id changes once the outer run has ended. */
  readonly failureId: string;
}

/** What an object tells the method that has called it. */
export interface Effect {
  /** Whether the call has changed an object, now or in an earlier run. */
  readonly hasEffect?: boolean | undefined;
  /** The keys of the next calls of an earlier run that have changed this object, directly or through other objects. */
  readonly next?: readonly string[] | undefined;
}

/** One attempt of a call. */
export interface Request extends CallId, Partial<InnerFields> {
  readonly kind: "call";
  /** Grows with every request of the session. */
  readonly attempt: number;
  /** The session of the node that should run the call. */
  readonly to: string;
  readonly type: string;
  readonly name: string;
  /** The lowest version of the type that may run the call. */
  readonly version: number;
  readonly method: string;
  /** The caller and the arguments, each as JSON. */
  readonly values: readonly string[];
  readonly id: string | undefined;
  /** How long ago a call with this id was first made, if this is a repetition. */
  readonly ageMs: number | undefined;
  /** The objects whose methods wait for this call. */
  readonly chain: readonly string[];
  readonly isRetry: boolean;
  readonly timeoutMs: number;
  /** For a call from a method: the call is rejected if it cannot begin within this time. */
  readonly startMs?: number | undefined;
  /** Whether the calling method still owes calls of an earlier run. This call must then change nothing. */
  readonly isBehind?: boolean | undefined;
  /** Whether the call comes from running work. */
  readonly usesReserve?: boolean | undefined;
  /** The caller's span. */
  readonly trace?: TraceContext | undefined;
}

/**
 * Asks whether a node still has an attempt. If it does not, it responds with `unknown`. With `withdraw`, the node also ends the
 * attempt without effect, unless its method has returned.
 */
export interface Probe {
  readonly kind: "probe";
  readonly withdraw?: boolean | undefined;
  readonly session: string;
  readonly attempt: number;
}

export type Verdict =
  /** The call has ended. No attempt of it will have any further effect. */
  | ({ readonly kind: "done"; readonly outcome: Outcome; readonly revision: number } & Effect)
  /** This attempt had no effect, and the caller gets the error. */
  | { readonly kind: "rejected"; readonly outcome: Outcome }
  /** This attempt had no effect. The caller tries again, on a node with at least this version. */
  | { readonly kind: "redirected"; readonly version: number }
  /** This attempt may have had an effect. The caller tries again. */
  | { readonly kind: "unknown" };

export type Response = Verdict & { readonly session: string; readonly attempt: number };
export type Message = Request | Probe | Response;

export const isResponse = (message: Message): message is Response =>
  message.kind !== "call" && message.kind !== "probe";

const isText = (value: unknown): boolean => typeof value === "string";
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText);

export function isMessage(message: Message): boolean {
  if (!isText(message?.session) || !Number.isSafeInteger(message.attempt)) return false;
  switch (message.kind) {
    case "call": {
      const {
        type,
        name,
        method,
        id = "",
        origin = "",
        failureId = "",
        via = [],
        values,
        chain,
        number,
        floor,
        since,
        version,
        timeoutMs,
      } = message;
      return (
        isTexts([type, name, method, id, origin, failureId]) &&
        isTexts(values) &&
        isTexts(chain) &&
        isTexts(via) &&
        [number, floor, since, version, timeoutMs].every(Number.isFinite)
      );
    }
    case "done":
      return isText(message.outcome) && isTexts(message.next ?? []) && Number.isSafeInteger(message.revision);
    case "rejected":
      return isText(message.outcome);
    case "redirected":
      return Number.isSafeInteger(message.version);
    default:
      return message.kind === "probe" || message.kind === "unknown";
  }
}
