import {
  type Call,
  type Caller,
  denied,
  fieldsOf,
  type Gateway,
  type Method,
  type Methods,
  text,
  whole,
} from "@coterie/client-protocol/internal/gateway";
import { OptionError, sleep } from "@coterie/host";
import type { Store } from "@coterie/store";
import { clientAddress } from "../core/addresses.ts";
import { duePrefix, type KeyRange } from "../core/keys.ts";
import { isResponse } from "../core/messages.ts";
import { Relay } from "../node/relay.ts";
import { isReading } from "../node/stand-in.ts";
import { StoredRoster } from "../node/stored-roster.ts";
import { checkEveryMs, StrandedAlarms } from "../node/stranded.ts";
import { isSharded, type Listing } from "../node/wiring.ts";
import { defaultPrefix, isPrefix } from "../options.ts";
import { Directory } from "./directory.ts";
import { DueReader } from "./due-reader.ts";
import { Mailboxes } from "./mailboxes.ts";
import type { Opened, Reply } from "./protocol.ts";
import { addressText, typeName, validMember, validMessage } from "./valid.ts";

/** What a gateway keeps for the objects with one prefix. */
interface Served {
  readonly prefix: string;
  readonly roster: StoredRoster;
  readonly directory: Directory;
  readonly mailboxes: Mailboxes;
  readonly relay: Relay;
  readonly dues: DueReader;
}

const prefixesMax = 16;
/** Every worker hears of a registration, so it counts as many calls. */
const registrationCost = 100;

/** The methods that `remoteObjects` calls. Call `reachClients` for the gateway's host too. */
export function objectsMethods(gateway: Gateway, store: Store): Methods {
  const byPrefix = new Map<string, Promise<Served>>();

  /** Checks that the client may use the objects with this prefix. */
  const servedFor = (argument: unknown, { access }: Caller): Promise<Served> => {
    const { prefix } = fieldsOf<{ prefix: string }>("The call", argument, { prefix: text(100) });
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

  const method = (
    run: (served: Served, argument: unknown, call: Call) => unknown,
    isPoll = false,
  ): Method => ({
    isPoll,
    async run(argument, call): Promise<Reply<unknown>> {
      const value = await run(await servedFor(argument, call.caller), argument, call);
      return { value, revision: store.revision };
    },
  });

  const knownOf = (argument: unknown): number =>
    fieldsOf<{ known: number }>("The call", argument, { known: whole }).known;

  return {
    open: {
      async run(argument, { caller }): Promise<Opened> {
        await servedFor(argument, caller);
        const { access } = caller;
        return {
          read: access.prefixes("objects", "read"),
          write: access.prefixes("objects", "write"),
          isSharded: isSharded(store),
        };
      },
    },
    members: method(({ directory }, argument) => directory.after(knownOf(argument))),
    nextMembers: method(async ({ directory }, argument, { signal }): Promise<Listing> => {
      const known = knownOf(argument);
      await directory.changed(known, signal);
      await gateway.gather();
      return directory.after(known);
    }, true),
    register: method(({ roster }, argument, { caller, timeoutMs }) => {
      const { member, lease } = validMember(argument, clientAddress(caller.id));
      demandWriter(caller);
      for (const type of member.versions.keys()) caller.access.demand("objects", "write", type);
      caller.charge(registrationCost);
      return roster.register(member, lease, { timeoutMs });
    }),
    due: method(({ prefix, dues }, argument, { caller }) => {
      const fields = { type: typeName, from: text(1_024), to: text(1_024) };
      const { type, from, to } = fieldsOf<KeyRange & { type: string }>("The call", argument, fields);
      caller.access.demand("objects", "write", type);
      if (
        from > to ||
        ![from, to].every((key) => key.startsWith(duePrefix(prefix, type)) && key.isWellFormed())
      )
        throw new OptionError("from and to must be a range in the type's index of alarms.");
      return dues.read(clientAddress(caller.id), type, { from, to });
    }),
    receive: method(({ mailboxes }, _, { caller, signal }) => mailboxes.take(caller, signal), true),
    send: method(({ relay, mailboxes, directory }, argument, { caller }) => {
      const from = clientAddress(caller.id);
      const { to } = fieldsOf<{ to: string }>("The call", argument, { to: addressText });
      const message = validMessage((argument as { message?: unknown }).message, from, store.revision);
      if (isResponse(message)) demandWriter(caller);
      if (message.kind === "call") {
        const { type, method } = message;
        const onlyReads = isReading(method) && directory.placement.isWorkflow(type);
        caller.access.demand("objects", onlyReads ? "read" : "write", type);
      }
      mailboxes.open(caller);
      relay.send(from, to, message);
    }),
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
