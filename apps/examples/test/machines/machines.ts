// Machines on loopback with real hosts, because a simulated host has no cluster guard.
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { adoptFolder, createHost } from "@coterie/host";
import { freePorts, temporaryFolder, until } from "@coterie/test-support";
import { jsonCodec } from "@coterie/transport";

export const addressesFor = async (ids) =>
  Object.fromEntries((await freePorts(ids.length)).map((port, at) => [ids[at], `tcp://127.0.0.1:${port}`]));

/** `addresses` may change between starts. `program` opens the protocols, and passes each to `use`. */
export function machines(t, addresses, program, options = {}) {
  const folder = temporaryFolder(t);
  const [nodes, said] = [{}, []];
  const note = ({ node }, text) => said.push(`${node}: ${text}`);
  const logger = { info() {}, warn: note, error: note };
  const each = (act) => (ids, more) => Promise.all([...ids].map((id) => act(id, more)));
  const boot = each(async (id, more) => {
    const onRefused = ({ reason }) => {
      nodes[id].refusals++;
      note({ node: id }, reason);
    };
    const transport = { onRefused, reconnectMsMax: 200 };
    const directory = join(folder, id);
    const host = await createHost({
      id,
      listen: addresses[id],
      directory,
      logger,
      transport,
      ...options,
      ...more,
    });
    const channel = host.transport.open("test/hello", jsonCodec());
    const heard = new Set();
    channel.receive((from) => heard.add(from));
    nodes[id] = { host, channel, heard, refusals: 0, parts: [host] };
  });
  const open = each(async (id, more) => {
    const node = nodes[id];
    const use = (part) => node.parts.unshift(part) && part;
    Object.assign(node, await program(node.host, use, more));
  });
  const stop = each(async (id) => {
    for (const part of nodes[id].parts) await part[Symbol.asyncDispose]();
    delete nodes[id];
  });
  t.teardown(() => stop(Object.keys(nodes)));
  return {
    ...{ nodes, said, boot, open, stop },
    start: (ids, more) => boot(ids, more).then(() => open(ids)),
    wipe: each((id) => rmSync(join(folder, id), { recursive: true })),
    adopt: each((id) => adoptFolder(join(folder, id))),
    backUp: (id) => cpSync(join(folder, id), join(folder, `${id}.old`), { recursive: true }),
    restore(id) {
      rmSync(join(folder, id), { recursive: true });
      cpSync(join(folder, `${id}.old`), join(folder, id), { recursive: true });
    },
    /** Waits until one host has reached another, or was refused. */
    async meet(id, peer) {
      nodes[id].host.transport.connect(peer, addresses[peer]);
      await until(() => {
        nodes[id].channel.send(peer, "hello");
        return nodes[peer].heard.has(id) || nodes[id].refusals + nodes[peer].refusals > 0;
      });
    },
  };
}
