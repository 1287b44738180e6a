import type { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { checkAcl, Perms, readableToAll } from "./acl.ts";
import { code, KeeperException } from "./codes.ts";
import { changedServers, configurationPath, type Ensemble, readEnsemble, writeEnsemble } from "./ensemble.ts";
import type { Tree, TxnHeader, WriteContext } from "./tree.ts";

/** This node exists while a reconfiguration is pending, and contains the requested servers. */
export const wantedPath = "/zookeeper/reconfig";

/** Returns the current servers. `known`: the initial configuration, which applies until the first reconfiguration. */
export function ensembleOf(tree: Tree, known: string): string {
  const { data } = tree.get(configurationPath);
  return data === null || data.length === 0 ? known : Buffer.from(data).toString();
}

/** Stores the requested configuration and returns it. The leader carries it out. */
export function reconfigure(tree: Tree, record: JuteReader, context: WriteContext): JuteWriter {
  const { ensemble, zxid } = context;
  if (ensemble === undefined) throw new KeeperException(code.reconfigDisabled);
  if (ensemble === "") throw new KeeperException(code.unimplemented);
  if (tree.nodes.has(wantedPath)) throw new KeeperException(code.reconfigInProgress);
  const reconfiguration = { joining: record.text(), leaving: record.text(), members: record.text() };
  const from = Number(record.long());
  const { servers, version } = readEnsemble(ensembleOf(tree, ensemble));
  if (from !== -1 && from !== version) throw new KeeperException(code.badVersion);
  const wanted = writeEnsemble({ servers: changedServers(servers, reconfiguration), version: zxid });
  checkAcl(tree.get(configurationPath).acl, Perms.write, context.who);
  const node = { data: Buffer.from(wanted), acl: readableToAll, owner: 0n, lives: undefined };
  tree.create(wantedPath, node, context);
  return new JuteWriter().text(wanted);
}

export function pendingEnsemble(tree: Tree): Ensemble | undefined {
  const data = tree.nodes.get(wantedPath)?.data;
  return data ? readEnsemble(Buffer.from(data).toString()) : undefined;
}

/** Ends a pending reconfiguration. `isDone`: whether the reconfiguration has succeeded. */
export function endReconfiguration(tree: Tree, isDone: boolean, header: TxnHeader): void {
  const wanted = tree.nodes.get(wantedPath);
  if (wanted === undefined) return;
  if (isDone) tree.setData(configurationPath, wanted.data, header);
  tree.delete(wantedPath, header);
}
