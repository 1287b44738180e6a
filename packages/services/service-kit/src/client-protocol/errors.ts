import * as log from "@coterie/log-engine";
import * as kit from "@coterie/node-kit";
import { shareClass } from "@coterie/options";
import { AnswerForgottenError, SessionExpiredError } from "@coterie/state-machine";

/**
 * A gateway has refused the client's token, or the token's scopes do not allow the call.
 * - May have happened: no
 * - What to do: Give the client a token that is valid and has the scope named in the message.
 */
export class AccessDeniedError extends Error {
  readonly code = "COTERIE_ACCESS_DENIED";
  override readonly name = "AccessDeniedError";
  readonly mayCommit: boolean = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    AccessDeniedError,
    "client-protocol.AccessDeniedError",
  );
}

/**
 * A client has stopped, because its address now leads to another cluster, as after a restore or a recovery.
 * - May have happened: check `mayCommit`
 * - What to do: Restart the client. If the cluster was not restored, check that all nodes behind the address are one cluster.
 */
export class ClusterChangedError extends Error {
  readonly code = "COTERIE_CLUSTER_CHANGED";
  override readonly name = "ClusterChangedError";
  readonly mayCommit: boolean = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ClusterChangedError,
    "client-protocol.ClusterChangedError",
  );
}

/**
 * The client's node does not know a method or an option of the call, because the client is newer. Or one of the two runs Coterie 1.x.
 * - May have happened: no
 * - What to do: Upgrade what the message names, or leave out the option. After a failover, `mayCommit` is true if the previous
 *   node may have run the call.
 */
export class UnsupportedError extends kit.OptionError {
  override readonly code: string = "COTERIE_UNSUPPORTED";
  override readonly name: string = "UnsupportedError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnsupportedError,
    "client-protocol.UnsupportedError",
  );
}

/** An error as a gateway sends it: its plain fields, and the names of its classes, beginning with its own. */
export interface SentError {
  readonly classes: readonly string[];
  readonly fields: { readonly name: string; readonly message: string; readonly mayCommit?: boolean };
}

export type ErrorClass = abstract new (...args: never[]) => Error;
/** By the `name` of their errors. Bundlers may rename the classes themselves. */
export type ErrorClasses = Readonly<Record<string, ErrorClass>>;

const common: ErrorClasses = {
  AccessDeniedError,
  AnswerForgottenError,
  SessionExpiredError,
  UnsupportedError,
  OptionError: kit.OptionError,
  TimeoutError: log.TimeoutError,
  BusyError: log.BusyError,
  StoppedError: kit.StoppedError,
  DivergedError: log.DivergedError,
  StaleError: log.StaleError,
  CommandTooLargeError: log.CommandTooLargeError,
  OutcomeUnknownError: log.OutcomeUnknownError,
  MembersBehindError: log.MembersBehindError,
};

const isPlain = (value: unknown): boolean =>
  Array.isArray(value)
    ? value.every((item) => typeof item === "string")
    : value === null || ["string", "number", "boolean"].includes(typeof value);

/** Leaves out the stack and the cause, which describe the node. */
export function sentError(thrown: unknown): SentError {
  const error = kit.isError(thrown) ? thrown : new Error(kit.errorText(thrown));
  const { name, message } = error;
  const own = Object.fromEntries(Object.entries(error).filter(([, value]) => isPlain(value)));
  const bases = Object.keys(common).filter((base) => error instanceof common[base]!);
  return { classes: [name, ...bases], fields: { ...own, name, message } };
}

/** Creates an error of the first class that is known, with the code and the other fields that it had on the node. */
export function receivedError({ classes, fields }: SentError, more: ErrorClasses = {}): Error {
  const known = { ...common, ...more };
  const name = classes.find((one) => Object.hasOwn(known, one));
  const { message, ...rest } = fields;
  return Object.assign(Reflect.construct(Error, [message], name === undefined ? Error : known[name]!), rest);
}
