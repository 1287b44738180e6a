import { createServer } from "node:http";
import { setImmediate } from "node:timers/promises";
import test from "ava";
import { createLink } from "../../src/client/client-host.ts";
import * as coterie from "../../src/index.ts";
import { calls, failures, failuresAfterClose, servicesOf } from "../support/failures.ts";
import { clientOf, roles } from "../support/roles.ts";

const classes = Object.entries({ ...coterie, Error, URIError, TypeError }).filter(([name]) =>
  name.endsWith("Error"),
);

/** The reference tells programs to test these classes, because the code names the part that has noticed the failure. */
const byClass = ["TimeoutError", "BusyError", "StoppedError", "OptionError", "CommandTooLargeError"];

const onlyOnNodes = {
  "queues.setLimit": "It overrides the quota that protects the nodes' disks, for all tokens.",
  "queues.observe": "Internal: the gateway follows the state machine.",
  "queues.timeJobs": "Internal: the node measures its state machine.",
  "cluster.join": "Internal: a step of the node's start.",
  "cluster.onRecord": "Internal: the node follows the cluster's record.",
  "cluster.releaseFormerProcess": "Internal: a step of taking over a folder.",
};

/** The test for a timeout in docs/concepts/errors.md. */
const isTimeout = (error) => error.name.endsWith("TimeoutError");

function traitsOf(error) {
  const { name, code, mayCommit, cause } = error;
  const is = classes.flatMap(([title, Class]) => (error instanceof Class ? title : []));
  if (byClass.includes(name) || is.includes("OptionError"))
    return { is: is.filter((one) => byClass.includes(one)), mayCommit };
  return { is, name, code, mayCommit, cause: cause && { ...traitsOf(cause), message: cause.message } };
}

async function failureOf(services, call) {
  let hasEnded = false;
  const ending = Promise.try(call, services)
    .then(
      () => ({ is: [] }),
      (error) => ({ ...traitsOf(error), isTimeout: isTimeout(error) }),
    )
    .finally(() => (hasEnded = true));
  while (services.cluster.advance && !hasEnded) {
    await setImmediate();
    if (!hasEnded) await services.cluster.advance(10).catch(() => {});
  }
  return ending;
}

function methodsOf(object) {
  if (object === Object.prototype || object === null) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(object));
  return [
    ...own.flatMap(([name, { value }]) => (typeof value === "function" ? name : [])),
    ...methodsOf(Object.getPrototypeOf(object)),
  ];
}

async function behaviorOf(cluster) {
  const services = await servicesOf(cluster);
  const methods = Object.entries(services).flatMap(([name, one]) =>
    methodsOf(one).map((method) => `${name}.${method}`),
  );
  const errors = {};
  for (const [title, , call] of failures) errors[title] = await failureOf(services, call);
  await cluster.close();
  for (const [title, , call] of failuresAfterClose) errors[title] = await failureOf(services, call);
  return { methods, errors };
}

const { "a node": openNode, ...others } = roles;
let known: ReturnType<typeof behaviorOf> | undefined;
const ofNode = (t) => (known ??= openNode(t).then(behaviorOf));

test.serial("each failure has its class on a node [slow]", async (t) => {
  const { errors } = await ofNode(t);
  const wrong = [...failures, ...failuresAfterClose].filter(
    ([title, wanted]) =>
      !errors[title].is.some((name) => wanted.test(name)) ||
      errors[title].isTimeout !== wanted.source.includes("Timeout"),
  );
  t.deepEqual(
    wrong.map(([title]) => [title, errors[title]]),
    [],
  );
  t.like(errors["a handler that throws"].cause, { code: "CARD", cause: { message: "no funds" } });
});

for (const [role, open] of Object.entries(others))
  test.serial(`${role} has the errors and the methods of a node [slow]`, async (t) => {
    const [node, own] = [await ofNode(t), await behaviorOf(await open(t))];
    t.deepEqual(own.errors, node.errors);
    t.deepEqual(
      node.methods.filter((name) => !own.methods.includes(name) && !(name in onlyOnNodes)),
      [],
    );
  });

test("a client's own timeout has the code of a node's", async (t) => {
  using link = createLink(() => new Promise(() => {}));
  await t.throwsAsync(link.call("ping", null, { timeoutMs: 1 }), {
    instanceOf: coterie.TimeoutError,
    code: "RAFT_TIMEOUT",
  });
});

test.serial("each call to a silent node passes the test for a timeout [slow]", async (t) => {
  const sockets = [];
  const server = createServer().on("connection", (socket) => sockets.push(socket));
  const services = await servicesOf(await clientOf(t, await openNode(t), server));
  for (const socket of sockets) socket.cork();
  const wrong = await Promise.all(
    Object.entries(calls).map(([title, call]) =>
      call(services, { timeoutMs: 200 }).then(
        () => title,
        (error) => (isTimeout(error) ? [] : `${title}: ${error}`),
      ),
    ),
  );
  for (const socket of sockets) socket.uncork();
  t.deepEqual(wrong.flat(), []);
});
