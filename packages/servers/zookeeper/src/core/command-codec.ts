import { type ByteCodec, values } from "@coterie/state-machine";
import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import type { ClientWrite, Command, Operation } from "./commands.ts";

/** The first byte of the compact format. Plain values never start with this byte: see `kinds` in `@coterie/state-machine`. */
const mark = 0x1f;
const others = values<Command>();

/** Encodes log entries. Client writes, which are most of the log, have a compact format. Other entries are plain values. */
export const commands: ByteCodec<Command> = {
  encode: (command) => (command.type === "writes" ? encode(command.writings) : others.encode(command)),
  decode: (bytes) =>
    bytes[0] === mark ? { type: "writes", writings: decode(bytes.subarray(1)) } : others.decode(bytes),
};

function encode(writings: readonly ClientWrite[]): Uint8Array {
  const writer = new JuteWriter(256 * writings.length).byte(mark);
  writer.vector(writings, ({ session, connection, who, now, hasQuotas = false, operations }) => {
    writer.long(session).text(connection).long(now).bool(hasQuotas);
    writer.vector(who, ({ scheme, id }) => writer.text(scheme).text(id));
    writer.vector(operations, ([type, record]) => writer.int(type).buffer(record));
  });
  return writer.finish();
}

function decode(bytes: Uint8Array): ClientWrite[] {
  const reader = new JuteReader(bytes);
  return reader.vector(() => ({
    session: reader.long(),
    connection: reader.text(),
    now: Number(reader.long()),
    hasQuotas: reader.bool(),
    who: reader.vector(() => ({ scheme: reader.text(), id: reader.text() })),
    operations: reader.vector((): Operation => [reader.int(), reader.view()]),
  }));
}
