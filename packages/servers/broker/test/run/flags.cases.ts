import { join } from "node:path";
import { createHost, dataFolderOf } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { parseFlags } from "../../src/run/flags.ts";
import { checkVariables } from "../../src/run/variables.ts";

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

test("flags that are hardly meant as they would be read are refused", (t) => {
  t.notThrows(() => parse("--user ada:s3$cret --user guest:guest --vhost shop --id a --peers a=a:1,b=b:1"));
  for (const [message, ...args] of [
    [/has quotes/, "--user", '"ada:s3cret"'],
    [/white space/, "--user", "ada:s3cret\n"],
    [/a variable/, "--user", "ada:$(PASSWORD)"],
    [/a placeholder/, "--user", "ada:changeme"],
    [/repeats a user/, "--user", "ada:a", "--user", "ada:b"],
    [/a comma/, "--vhost", "a,b"],
    [/is empty/, "--peers", ""],
    [/repeats a name/, "--id", "a", "--peers", "a=a:1,b=b:1,b=c:1"],
    [/more than once/, "--port", "1", "--port", "2"],
  ])
    t.throws(() => parseFlags(args), { message });
});

test("a variable of openCluster is refused without its flag, and those of RabbitMQ only cause a warning", (t) => {
  t.throws(() => checkVariables({ COTERIE_DATA: "/data" }, []), { message: /COTERIE_DATA. Use --data/ });
  t.is(checkVariables({ COTERIE_DATA: "/data" }, ["--data=/broker"]).length, 1);
  t.deepEqual(checkVariables({ RABBITMQ_DEFAULT_PASS: "s3cret", RABBITMQ_PORT: "tcp://10.0.0.1:5672" }, []), [
    "The variable RABBITMQ_DEFAULT_PASS is ignored. Use --user-file instead.",
  ]);
});

test("the data folder is read without quotes and comments, unless the data is already there", async (t) => {
  const parent = temporaryFolder(t);
  const warnings: string[] = [];
  const read = (given: string) => dataFolderOf(given, (text) => warnings.push(text));
  const path = join(parent, "data");
  for (const given of [path, `"${path}"`, `${path} # volume`, `${path}\r`])
    t.deepEqual(read(given), { path, isNew: true });
  t.is(warnings.length, 3);
  for (const given of ["", '""', `"${path}`, "$(DATA)/a"])
    t.throws(() => read(given), { message: /Set it to a full path/ });

  const directory = `${path} # volume`;
  await using _ = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  t.deepEqual(read(directory), { path: directory, isNew: false });
  t.regex(warnings.at(-1)!, /Move that folder/);
});
