// The limits that a gateway applies to all queues together.
import { Access } from "@coterie/service-kit/internal/gateway";
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { ClientCommands } from "../../src/remote/gateway/client-commands.ts";
import { clientQuotas } from "../../src/remote/gateway/client-quotas.ts";
import { Permissions } from "../../src/remote/gateway/permissions.ts";
import { endOf, laggingNodes } from "../support/lagging-nodes.ts";

/** `check` passes a command through a gateway's checks. `send` also applies it, a second later than the one before. */
async function gatewayWith(t, quotas) {
  const before = { ...clientQuotas };
  Object.assign(clientQuotas, quotas);
  t.teardown(() => Object.assign(clientQuotas, before));
  const { a: node, clock, until } = await laggingNodes();
  const commands = new ClientCommands(node, new Permissions(), clock);
  const caller = { id: "token.client", access: new Access("token", "all"), charge() {} };
  const check = async (command) => commands.commandOf(command, { caller });
  const send = (command) => {
    clock.time += 1_000;
    return until(endOf(check(command).then((valid) => node.log.propose(valid))));
  };
  return { node, clock, check, send };
}

const open = (queue, settings = {}) => ({ type: "open-queue", queue, settings });

test.serial("clients cannot add new ids while all queues together remember too many", async (t) => {
  const { node, send } = await gatewayWith(t, { idBytesMax: 600 });
  const message = (id) => ({ body: Uint8Array.of(0), id: id?.repeat(250) });
  const put = (queue, id) => ({ type: "put", queue, messages: [message(id)] });
  for (const command of [open("r", { subjects: ["s"] }), put("q", "a"), put("r", "b")])
    t.is(await send(command), "done");
  for (const queue of ["q", "r"]) await send({ type: "purge", queue });
  for (const command of [
    put("q", "c"),
    { type: "publish", message: { ...message("c"), subject: "s" } },
    { type: "put-flows", flows: [[{ ...message("c"), queue: "q" }]] },
  ])
    t.is(await send(command), "GroupLimitError");
  for (const command of [put("q", "a"), put("q"), { type: "remove-queue", queue: "r" }, put("q", "c")])
    t.is(await send(command), "done");

  const copy = new Machine();
  await copy.restore(ReadableStream.from(node.machine.snapshot()));
  const { ids } = copy.state.queues.get("q");
  const sizes = [0, 1, 2].map(() => [copy.state.idBytes, ids.rotate(ids.since, 1)][0]);
  t.deepEqual(sizes, [628, 628, 0]);
});

test.serial(
  "the subjects of all queues have a limit, which includes those that are not applied yet",
  async (t) => {
    const { check, send, clock } = await gatewayWith(t, { subjectWordsMax: 10 });
    const subscribe = (queue, ...subjects) => open(queue, { subjects });
    t.is(await send(subscribe("a", "a.b.c", "d")), "done");
    const pending = ["b", "b", "c"].map((queue) => endOf(check(subscribe(queue, "a.b.c.#"))));
    t.deepEqual(await Promise.all(pending), ["done", "done", "GroupLimitError"]);
    clock.time += 10_000;
    t.is(await send(subscribe("c", "a.b.c.d.e.f")), "done");
    clock.time += 10_000;
    t.is(await send(subscribe("d", "a")), "GroupLimitError");
    t.is(await send(subscribe("a", "e.f.g")), "done");
    t.is(await send(subscribe("d", "a")), "done");
  },
);
