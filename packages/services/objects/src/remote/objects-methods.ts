import { sleep } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import {
  type Call,
  type Caller,
  denied,
  type Fields,
  fieldsOf,
  type Gateway,
  type Method,
  type Methods,
  text,
  whole,
} from "@coterie/service-kit/internal/gateway";
import type { Store } from "@coterie/store";
import { clientAddress } from "../core/addresses.ts";
import { isResponse, type Message } from "../core/calls/messages.ts";
import { duePrefix, type KeyRange } from "../core/keys.ts";
import { isReading } from "../core/runtime.ts";
import { Relay } from "../node/calls/relay.ts";
import { StoredRoster } from "../node/placement/stored-roster.ts";
import { isSharded, type Listing } from "../node/wiring.ts";
import { defaultPrefix, isPrefix } from "../options.ts";
import { checkEveryMs, StrandedAlarms } from "../workflows/without-worker/stranded-alarms.ts";
import { Directory } from "./directory.ts";
import { DueReader } from "./due-reader.ts";
import { Mailboxes } from "./mailboxes.ts";
import type { Opened, Reply } from "./protocol.ts";
import {
  type Registration,
  registrationFields,
  sendFields,
  typeName,
  validMember,
  validMessage,
} from "./valid.ts";

/** What a gateway keeps for the objects with one prefix. */
interface Served {
  readonly prefix: string;
  readonly roster: StoredRoster;
  readonly directory: Directory;
  readonly mailboxes: Mailboxes;
  readonly relay: Relay;
  readonly dues: DueReader;
}

const prefixFields: Fields = { prefix: text(100) };
const knownFields: Fields = { known: whole };
const dueFields: Fields = { type: typeName, from: text(1_024), to: text(1_024) };

const prefixesMax = 16;
/** Every worker hears of a registration, so it counts as many calls. */
const registrationCost = 100;

/** The methods that `remoteObjects` calls. Call `reachClients` for the gateway's host too. */
export function objectsMethods(gateway: Gateway, store: Store): Methods {
  const byPrefix = new Map<string, Promise<Served>>();

  /** Checks that the client may use the objects with this prefix. */
  const servedFor = (prefix: string, { access }: Caller): Promise<Served> => {
    if (!isPrefix(prefix)) throw new OptionError("prefix must be a string of 1 to 100 characters.");
    if (access.prefixes("objects", "read").length === 0) throw denied("objects", "read", "");
    if (prefix !== defaultPrefix) access.demand("store", "write", prefix);
    if (!byPrefix.has(prefix)) {
      if (byPrefix.size >= prefixesMax)
        throw new OptionError(`A node serves objects with at most ${prefixesMax} different prefixes.`);
      byPrefix.set(prefix, serve(gateway, store, prefix));
      byPrefix.get(prefix)!.catch(() => byPrefix.delete(prefix));
    }
    return byPrefix.get(prefix)!;
  };

  const method = <Argument>(
    own: Fields,
    run: (served: Served, argument: Argument, call: Call) => unknown,
    isPoll = false,
  ): Method => {
    const fields = { ...prefixFields, ...own };
    return {
      isPoll,
      async run(sent, call): Promise<Reply<unknown>> {
        const { prefix, ...argument } = fieldsOf<{ prefix: string }>("The call", sent, fields);
        const value = await run(await servedFor(prefix, call.caller), argument as Argument, call);
        return { value, revision: store.revision };
      },
    };
  };

  return {
    open: {
      async run(argument, { caller }): Promise<Opened> {
        await servedFor(fieldsOf<{ prefix: string }>("The call", argument, prefixFields).prefix, caller);
        const { access } = caller;
        return {
          read: access.prefixes("objects", "read"),
          write: access.prefixes("objects", "write"),
          isSharded: isSharded(store),
        };
      },
    },
    members: method<{ known: number }>(knownFields, ({ directory }, { known }) => directory.after(known)),
    nextMembers: method<{ known: number }>(
      knownFields,
      async ({ directory }, { known }, { signal }): Promise<Listing> => {
        await directory.changed(known, signal);
        await gateway.gather();
        return directory.after(known);
      },
      true,
    ),
    register: method<Registration>(registrationFields, ({ roster }, argument, { caller, timeoutMs }) => {
      const { member, lease } = validMember(argument, clientAddress(caller.id));
      demandWriter(caller);
      for (const type of member.versions.keys()) caller.access.demand("objects", "write", type);
      caller.charge(registrationCost);
      return roster.register(member, lease, { timeoutMs });
    }),
    due: method<KeyRange & { type: string }>(
      dueFields,
      ({ prefix, dues }, { type, from, to }, { caller }) => {
        caller.access.demand("objects", "write", type);
        if (
          from > to ||
          ![from, to].every((key) => key.startsWith(duePrefix(prefix, type)) && key.isWellFormed())
        )
          throw new OptionError("from and to must be a range in the type's index of alarms.");
        return dues.read(clientAddress(caller.id), type, { from, to });
      },
    ),
    receive: method({}, ({ mailboxes }, _, { caller, signal }) => mailboxes.take(caller, signal), true),
    send: method<{ to: string; message: Message }>(
      sendFields,
      ({ relay, mailboxes, directory }, argument, { caller }) => {
        const from = clientAddress(caller.id);
        const message = validMessage(argument.message, from, store.revision);
        if (isResponse(message)) demandWriter(caller);
        if (message.kind === "call") {
          const { type, method } = message;
          const onlyReads = isReading(method) && directory.placement.isWorkflow(type);
          caller.access.demand("objects", onlyReads ? "read" : "write", type);
        }
        mailboxes.open(caller);
        relay.send(from, argument.to, message);
      },
    ),
  };
}

function demandWriter({ access }: Caller): void {
  if (access.prefixes("objects", "write").length === 0) throw denied("objects", "write", "");
}

async function serve({ host, closed: stopped }: Gateway, store: Store, prefix: string): Promise<Served> {
  const { clock } = host;
  const roster = new StoredRoster(store, prefix);
  const directory = new Directory(clock, roster);
  await directory.start(stopped);
  stopped.throwIfAborted();
  const mailboxes = new Mailboxes(clock);
  const relay = Relay.of(host, prefix);
  stopped.addEventListener("abort", relay.serve(mailboxes));
  // Workers do not look for alarms that cannot run, because each would read the whole index.
  const stranded = new StrandedAlarms({ host, store, options: { prefix }, stopped }, directory);
  void (async () => {
    for (;;) {
      await sleep(clock, checkEveryMs, stopped);
      await stranded.check().catch(() => {});
    }
  })().catch(() => {});
  const dues = new DueReader({ clock, store, prefix, directory, stopped });
  return { prefix, roster, directory, mailboxes, relay, dues };
}
