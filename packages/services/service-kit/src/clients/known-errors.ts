import { CommandTooLargeError, DivergedError } from "@coterie/log-engine";
import { BusyError, StoppedError, TimeoutError } from "@coterie/node-kit";
import { KeyReusedError, PositionLostError, RefusedError, ResultNotKeptError } from "@coterie/state-machine";
import { InvalidInputError } from "../blocks/jobs/input-schema.ts";
import { AccessDeniedError, type ErrorClasses } from "../client-protocol/errors.ts";

/** The errors whose classes and messages a client may see. */
export const knownErrors: ErrorClasses = {
  AccessDeniedError,
  BusyError,
  CommandTooLargeError,
  DivergedError,
  InvalidInputError,
  KeyReusedError,
  PositionLostError,
  RefusedError,
  ResultNotKeptError,
  StoppedError,
  TimeoutError,
};
