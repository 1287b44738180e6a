import type { GroupClient } from "@coterie/log-engine";
import { closable, type Host, requireHost, StoppedError } from "@coterie/node-kit";
import type { StandardSchema } from "../../blocks/jobs/input-schema.ts";
import { drainMs } from "../../client-protocol/frames.ts";
import type { Access } from "../../client-protocol/gateway/access.ts";
import { Gateway } from "../../client-protocol/gateway/gateway.ts";
import type { ClientServer } from "../api.ts";
import { service } from "../protocol.ts";
import { listenerOf } from "./listen.ts";
import { methodsOf } from "./methods.ts";
import {
  declarationOf,
  type MethodCall,
  type MethodFlags,
  type OfferedGroup,
  type ServeClientsOptions,
} from "./options.ts";
import { tokenFinder } from "./tokens.ts";

type InputOf<Schema> = Schema extends StandardSchema<infer Input, unknown> ? Input : never;
type OutputOf<Schema> = Schema extends StandardSchema<unknown, infer Output> ? Output : never;

type TypesOf<Offered> = Offered extends {
  readonly group: GroupClient<infer _Command, infer Result, infer _Query, infer Answer, infer Event>;
  readonly command: infer CommandSchema;
  readonly query: infer QuerySchema;
}
  ? {
      name: Offered extends { readonly name: infer Name extends string } ? Name : string;
      command: InputOf<CommandSchema>;
      result: Result;
      query: InputOf<QuerySchema>;
      answer: Answer;
      event: Event;
    }
  : never;

/** The schemas' outputs must fit the group. */
type Fitting<Groups> = {
  readonly [At in keyof Groups]: Groups[At] extends {
    readonly group: GroupClient<infer Command, unknown, infer Query, unknown, unknown>;
  }
    ? OfferedGroup<Command, Query>
    : never;
};

/** The compiler infers one type for each key of a mapped type, so schemas and results each have their own. */
type MethodsOf<Schemas, Results> = {
  readonly [Name in keyof Schemas]: MethodFlags & { readonly input: Schemas[Name] & StandardSchema };
} & {
  readonly [Name in keyof Results]: {
    readonly run: (input: OutputOf<Schemas[Name & keyof Schemas]>, call: MethodCall) => Results[Name];
  };
};

/** The memory that the running requests of all clients may take. */
const memoryBytes = 256 * 1024 * 1024;
/** Only a method's error shows that its group has diverged. That counts for longer than other nodes go on spreading their clients. */
const divergedMs = 600_000;

/**
 * Serves groups and methods to processes that have a token, but no member's rights. It closes by itself if the host fails. Throws
 * `OptionError`, and the system's error if it cannot listen.
 */
export function serveClients<
  const Groups extends readonly OfferedGroup[] = [],
  Schemas = Record<never, never>,
  Results = Record<never, never>,
>(
  host: Host,
  options: ServeClientsOptions<Groups & NoInfer<Fitting<Groups>>, MethodsOf<Schemas, Results>>,
): Promise<
  ClientServer<{
    groups: TypesOf<Groups[number]>;
    methods: {
      [Name in keyof Schemas]: {
        input: InputOf<Schemas[Name]>;
        result: Awaited<Results[Name & keyof Results]>;
      };
    };
  }>
>;
export async function serveClients(host: Host, options: object): Promise<ClientServer> {
  requireHost("serveClients", host);
  const declaration = declarationOf(host, options as ServeClientsOptions);
  const listen = listenerOf((options as ServeClientsOptions).listen);
  const findToken = tokenFinder(declaration.tokens);
  const stopping = (): Error => new StoppedError(`Node ${host.id} is stopping.`);
  let closed: Promise<void> | undefined;
  const accessOf = (secret: string | undefined): Access => {
    if (closed) throw stopping();
    return findToken(secret);
  };

  await using opening = new AsyncDisposableStack();
  let divergedAt = Number.NEGATIVE_INFINITY;
  const isDiverged = (): boolean => host.clock.now() < divergedAt + divergedMs;
  const methods = methodsOf(declaration, () => {
    divergedAt = host.clock.now();
    gateway.checkDivergence();
  });
  const gateway: Gateway = opening.use(
    new Gateway(host, { services: { [service]: async () => methods }, memoryBytes, isDiverged }),
  );
  const { url } = opening.use(await listen(gateway, accessOf));
  opening.defer(async () => {
    await gateway.drain(stopping(), drainMs);
    // The listener waits for the connections that were still opening.
    gateway[Symbol.dispose]();
  });
  host.failed.throwIfAborted();
  const opened = opening.move();
  const close = (): Promise<void> => (closed ??= opened.disposeAsync());
  host.failed.addEventListener("abort", () => void close().catch(() => {}), { signal: gateway.closed });
  return closable({ url, [Symbol.asyncDispose]: close });
}
