// Translates between the operations and results of the model and Jute records.
import { deepEqual, equal, ok } from "node:assert/strict";
import { op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";

export const creates = [op.create, op.create2, op.createContainer, op.createTtl];

export function recordOf({ type, path, data, version, acl, flag, ttl, operations }) {
  const writer = new JuteWriter();
  const writeAcl = () =>
    writer.vector(acl, ({ perms, scheme, id }) => writer.int(perms).text(scheme).text(id));
  if (type === op.multi) {
    for (const one of operations) writer.int(one.type).bool(false).int(-1).raw(recordOf(one));
    return writer.int(-1).bool(true).int(-1).finish();
  }
  writer.text(path);
  if (creates.includes(type) || type === op.setData) writer.buffer(data === null ? null : Buffer.from(data));
  if (creates.includes(type) || type === op.setAcl) writeAcl();
  writer.int(creates.includes(type) ? flag : version);
  if (type === op.createTtl) writer.long(ttl);
  return writer.finish();
}

const long = (reader) => Number(reader.long());
export const readStat = (reader) => ({
  czxid: long(reader),
  mzxid: long(reader),
  ctime: long(reader),
  mtime: long(reader),
  version: reader.int(),
  cversion: reader.int(),
  aversion: reader.int(),
  owner: reader.long(),
  dataLength: reader.int(),
  numChildren: reader.int(),
  pzxid: long(reader),
});

/** What a successful operation returns, as the model writes it. */
export function read(type, reader) {
  const result = {};
  if (creates.includes(type)) result.path = reader.text();
  if ([op.create2, op.createContainer, op.createTtl, op.setData, op.setAcl].includes(type))
    result.stat = readStat(reader);
  return result;
}

/** As in ZooKeeper, the results in a transaction have other types than these operations. */
const kinds = { [op.create2]: op.create, [op.createContainer]: op.create2, [op.createTtl]: op.create2 };

export function readMulti(operations, reader) {
  const results = operations.map(({ type }) => {
    const kind = reader.int();
    const isFailed = kind === -1;
    ok(isFailed || kind === (kinds[type] ?? type));
    equal(reader.bool(), false);
    const error = reader.int();
    if (isFailed) return equal(reader.int(), error) ?? error;
    return { path: undefined, stat: undefined, ...read(type === op.create2 ? op.create : type, reader) };
  });
  deepEqual([reader.int(), reader.bool(), reader.int()], [-1, true, -1]);
  return { results };
}
