import test from "ava";
import { parseFlags } from "../src/run/flags.ts";

const parse = (line: string) => parseFlags(line.split(" ").filter((word) => word !== ""));

test("a node listens on all interfaces and advertises another address", (t) => {
  const expected = {
    listen: "tcp://0.0.0.0:7100",
    advertise: "tcp://a:7100",
    voters: ["a", "b"],
    peers: { b: "tcp://b:7100" },
  };
  t.like(parse("--id a --peers a=a:7100,b=b:7100 --listen-peers 0.0.0.0:7100"), expected);
  t.like(parse("--id a --peers a=0.0.0.0:7100,b=b:7100 --advertise a:7100"), expected);
  t.like(parse("--id a --peers a=a:7100,b=b:7100"), { listen: "tcp://a:7100", advertise: undefined });
  t.throws(() => parse("--id a --peers a=0.0.0.0:7100,b=b:7100"), { message: /set --advertise/ });
  t.throws(() => parse("--id b --peers a=0.0.0.0:7100,b=b:7100"), { message: /reaches a, not 0\.0\.0\.0/ });
});

test("only a management port that a flag asks for is required, and it listens on loopback", (t) => {
  t.deepEqual(parse("--address 0.0.0.0").management, {
    port: 15_672,
    address: "127.0.0.1",
    isRequired: false,
  });
  t.like(parse("--management 8080").management, { port: 8_080, isRequired: true });
  t.is(parse("--management off").management, undefined);
});

test("the message size is a flag", (t) => {
  t.is(parse("--message-bytes-max 134217728").messageBytesMax, 134_217_728);
  t.throws(() => parse("--message-bytes-max 128MB"), { message: /--message-bytes-max must be/ });
});
