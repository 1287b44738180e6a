// A client without a member's rights. This entry loads no code of the gateway.
export { type Change, DivergedError } from "@coterie/log-engine";
export { BusyError, StoppedError, TimeoutError } from "@coterie/node-kit";
export { KeyReusedError, PositionLostError, RefusedError } from "@coterie/state-machine";
export { InvalidInputError } from "../../blocks/jobs/input-schema.ts";
export { AccessDeniedError, ClusterChangedError, UnsupportedError } from "../../client-protocol/errors.ts";
export { CallFailedError } from "../errors.ts";
export type {
  Client,
  RemoteChangesOptions,
  RemoteGroup,
  RemoteProposeOptions,
  RemoteReadOptions,
} from "./client.ts";
export { type ConnectOptions, connect } from "./connect.ts";
