import { BusyError, describeError, type ErrorInfo, rebuildError, TimeoutError } from "@coterie/node-kit";
import {
  CallCycleError,
  MethodError,
  ObjectLimitError,
  ObjectOptionError,
  ObjectValueError,
  ObjectVersionError,
  OutcomeUnknownError,
  UnknownMethodError,
} from "../../errors.ts";
import { decode } from "../values/json.ts";

/** How a call has ended, as text for records and messages: the object's sequence, `=` and the result, or `!` and a `Failure`. */
export type Outcome = string;

interface Failure extends ErrorInfo {
  /** The index of the error's class in `classes`; -1 for an error of the application. */
  readonly kind: number;
  readonly mayCommit?: true | undefined;
}

/** The indexes are stored, so add new classes at the end. */
const classes: readonly (new (message: string) => Error)[] = [
  ObjectOptionError,
  UnknownMethodError,
  ObjectValueError,
  ObjectLimitError,
  CallCycleError,
  ObjectVersionError,
  OutcomeUnknownError,
  TimeoutError,
  BusyError,
];
/** The later classes describe the call itself. If a method throws one of them, it is about another call. */
const passedOn = 5;
const errorLengthMax = 16_384;

export const returned = (sequence: number, json: string): Outcome => `${sequence}=${json}`;

/** The outcome of a call that this package has ended. */
export function failed(error: Error): Outcome {
  const kind = classes.findIndex((Class) => error instanceof Class);
  const mayCommit = (error instanceof TimeoutError && error.mayCommit) || undefined;
  return `!${JSON.stringify({ kind, name: error.name, message: error.message, mayCommit } satisfies Failure)}`;
}

/** The outcome of a call whose method has thrown any value. */
export function threw(thrown: unknown): Outcome {
  const kind = classes.slice(0, passedOn).findIndex((Class) => thrown instanceof Class);
  return `!${JSON.stringify({ kind, ...describeError(thrown, errorLengthMax) } satisfies Failure)}`;
}

export const isFailure = (outcome: Outcome): boolean => outcome.startsWith("!");

export const resultOf = (outcome: Outcome): unknown => decode(outcome.slice(outcome.indexOf("=") + 1));

export const sequenceOf = (outcome: Outcome): number => Number.parseInt(outcome, 10);

export function errorOf(outcome: Outcome): Error {
  const { kind, name, message, code, stack, cause, errors, mayCommit } = decode(outcome.slice(1)) as Failure;
  const Class = classes[kind];
  const error = Class ? new Class(message) : new MethodError(name, message, code);
  const inner = [cause && { cause: rebuildError(cause) }, errors && { errors: errors.map(rebuildError) }];
  return Object.assign(error, stack && { stack }, mayCommit && { mayCommit }, ...inner);
}
