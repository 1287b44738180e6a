// The messages between the application's thread and the thread of its node, apart from the client's calls.

import type { MessagePort } from "node:worker_threads";
import type { LogFields, LogLevel } from "@coterie/node-kit";
import type { SentError } from "@coterie/service-kit/internal/remote";
import type { ClusterOptions } from "../cluster-options.ts";
import type { Endpoint } from "../local/local-socket.ts";
import type { CredentialsRequest } from "./credentials.ts";

export interface ThreadData {
  readonly nodeOptions: ClusterOptions;
  readonly client: string | undefined;
  readonly hasLogger: boolean;
  /** Missing if the program runs 1.x, and only the thread's bundle was built again. */
  readonly protocolVersion?: number;
}

export type ToThread =
  | { readonly type: "connect"; readonly port: MessagePort }
  /** Also ends a start. */
  | { readonly type: "close"; readonly timeoutMs: number | undefined };

export type FromThread =
  | CredentialsRequest
  | { readonly type: "started"; readonly endpoint: Endpoint | undefined }
  | { readonly type: "log"; readonly line: string }
  | { readonly type: "logger"; readonly level: LogLevel; readonly fields: LogFields; readonly text: string }
  | { readonly type: "warning"; readonly name: string; readonly message: string }
  /** The node could not start or close, or has failed. */
  | { readonly type: "failed"; readonly error: SentError };
