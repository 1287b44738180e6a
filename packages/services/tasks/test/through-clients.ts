import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import test from "ava";
import { connect, serve } from "../simulation/clients.ts";

/** With `isOn`, the processes of a test are clients of one more process, and their connections are cut again and again. */
export const throughClients = { isOn: false };

/** For a test that looks at parts which only a node has. */
export const testOnNodes = (title, act) => throughClients.isOn || test(title, act);

/** Starts the gateway, or one of its clients. They fire their own schedules, as the processes that share a folder do. */
export async function startAround(gateway, host) {
  if (host.id !== gateway)
    return { host, ...connect(host, [gateway], { cutEveryMs: 700, storesSchedules: false }) };
  const queues = await createQueues(host, { log: createRaft, voters: [gateway] });
  serve(host, queues);
  return { host, queues };
}
