import { AmqpError } from "../../amqp/codes.ts";
import { type Arguments, idOf, methodId, readMethod } from "../../amqp/methods.ts";
import type { Operation } from "../entries.ts";
import type { Connection, Node } from "../model.ts";
import type { State } from "../state.ts";
import { applyChange } from "./changing.ts";
import type { ClientDetails } from "./details.ts";
import { configuredProof, refusalOf } from "./entering.ts";

type Address = Pick<Connection, "node" | "number">;

/** Carries out a request that belongs to no open connection: a login, or an administrator's change. Ignores all others. */
export function performForNode(state: State, node: Node, { connection: number, method }: Operation): void {
  const id = idOf(method);
  const address = { node, number };
  if (id === methodId("client.enter")) {
    const args = readMethod(method).args as Arguments<"client.enter">;
    enter(state, address, { ...args, proof: configuredProof, isConfiguredVhost: true });
  } else if (state.rules >= 3 && id === methodId("client.login")) {
    const args = readMethod(method).args as Arguments<"client.login">;
    enter(state, address, args, parsed(args.about));
  } else if (state.rules >= 3 && id === methodId("admin.change"))
    change(state, address, readMethod(method).args as Arguments<"admin.change">);
}

function parsed<Value>(json: Uint8Array): Value {
  return JSON.parse(Buffer.from(json).toString());
}

function enter(
  state: State,
  { node, number }: Address,
  args: Omit<Arguments<"client.login">, "about">,
  about?: ClientDetails,
): void {
  const { vhost, user, salt, name, hearsCancel } = args;
  const refusal = refusalOf(state.access, args);
  if (refusal !== undefined) return refuse(state, { node, number }, refusal);
  const connection: Connection = {
    node,
    number,
    vhost: state.vhost(vhost),
    user,
    salt,
    name,
    hearsCancel,
    channels: new Map(),
    queues: new Set(),
    unsent: 0,
    names: 0,
    ...(about !== undefined && { about }),
  };
  node.connections.set(number, connection);
  state.output.send(connection, 0, "connection.open-ok", {});
}

function change(state: State, address: Address, { request }: Arguments<"admin.change">): void {
  try {
    applyChange(state, parsed(request));
  } catch (error) {
    if (!(error instanceof AmqpError)) throw error;
    return refuse(state, address, error);
  }
  state.output.send(address as Connection, 0, "admin.change-ok", {});
}

/** The output needs only the address of a connection. */
function refuse(state: State, address: Address, { code, message: text }: AmqpError): void {
  state.output.send(address as Connection, 0, "connection.close", { code, text, classId: 10, methodId: 40 });
}
