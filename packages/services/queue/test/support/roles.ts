import ava from "ava";

/** Runs a test on nodes, and again in clients. The test finds its role in `t.context`. */
export function test(title, body) {
  ava(title, body);
  ava(`in clients: ${title}`, (t) => {
    t.context.isClient = true;
    return body(t);
  });
}

/** With `isOn`, the fixtures of the tests in `through-clients.trial.ts` return clients in place of nodes. */
export const throughClients = { isOn: false };

/** For a test that looks at parts which only a node has. */
export const testOnNodes = (title, body) => throughClients.isOn || ava(title, body);
testOnNodes.serial = (title, body) => throughClients.isOn || ava.serial(title, body);
