import test from "ava";
import {
  decodeTextFile,
  parseDuration,
  parseTime,
  plainValue,
  splitList,
  unexpandedVariable,
  unquote,
} from "../src/index.ts";
import { refuseMisspelledVariables } from "../src/internal.ts";

test("a value loses its quotes and its comment, and nothing else", (t) => {
  for (const text of [
    '"/a b"',
    "'/a b'\r",
    "“/a b”",
    '“/a b"',
    `"'/a b'"`,
    "\uFEFF/a b",
    "/a b # c",
    '"/a b" #c',
  ])
    t.is(plainValue(text), "/a b", text);
  for (const text of ["/a#b", "/disk #1/a", "/ada's", '"a"/"b"', '"a']) t.is(plainValue(text), text);
  t.is(plainValue('"a # b"'), "a # b");
  t.is(unquote(' "a" # b\n'), '"a" # b');
});

test("a list may be written in any common way", (t) => {
  const lists = [
    "a,b,",
    "a b",
    "a; b",
    "a\r\nb",
    '["a", "b"]',
    `'["a","b"]'`,
    '"a,b" # c',
    '"a","b"',
    "- a # c\n- b",
  ];
  for (const text of lists) t.deepEqual(splitList(text), ["a", "b"], text);
  t.deepEqual(splitList("[::1]:1,[::2]:2"), ["[::1]:1", "[::2]:2"]);
  t.deepEqual(splitList("[]"), []);
});

test("variables that were not expanded are found", (t) => {
  for (const name of ["$HOME", `$\{HOME}`, "$(POD_NAME)", "%APPDATA%", "{{ home }}"])
    t.is(unexpandedVariable(`${name}/data`), name);
  t.is(unexpandedVariable("//server/c$/100%"), undefined);
});

test("text is decoded from UTF-8 and UTF-16, with and without a byte order mark", (t) => {
  for (const text of ["\uFEFFaé", "aé"]) {
    t.is(decodeTextFile(Buffer.from(text)), "aé");
    t.is(decodeTextFile(Buffer.from(text, "utf16le")), "aé");
  }
  t.is(decodeTextFile(Buffer.from("\uFEFFaé", "utf16le").swap16()), "aé");
});

function warningsOf(env: Record<string, string>): string[] {
  const { emitWarning } = process;
  const warnings: string[] = [];
  process.emitWarning = (text) => void warnings.push(String(text));
  try {
    refuseMisspelledVariables("open", env, ["ID", "DATA", "SEEDS", "SECRET"]);
  } finally {
    process.emitWarning = emitWarning;
  }
  return warnings;
}

test("every reader accepts the variable that each host reads for replays", (t) => {
  t.deepEqual(warningsOf({ COTERIE_ACCEPT_REPLAY: "always", COTERIE_RISK_UNLOCKED_FOLDER: "true" }), []);
  t.throws(() => warningsOf({ COTERIE_ACEPT_REPLAY: "always" }), { message: /mean COTERIE_ACCEPT_REPLAY/ });
});

test("a misspelled variable is refused with the right name, and without its value", (t) => {
  const names = ["COTERIE_SEED", "coterie_seeds", "COTERIE-SEEDS", "COTERIESEEDS", "COTERIE_SEDES"];
  for (const name of names)
    t.throws(() => warningsOf({ [name]: "x" }), {
      name: "OptionError",
      message: `open has no environment variable ${name}. Did you mean COTERIE_SEEDS? Rename the variable, or remove it.`,
    });
  t.throws(() => warningsOf({ "\uFEFFCOTERIE_ID": "x" }), {
    message: /"\\uFEFFCOTERIE_ID". Did you mean COTERIE_ID/,
  });
  t.throws(() => warningsOf({ "export COTERIE_ID": "x" }), { message: /Did you mean COTERIE_ID/ });
});

test("a variable that may belong to another program only causes a warning", (t) => {
  t.is(
    warningsOf({ COTERIE_IP: "x", COTERIE_SECRET_ARN: "x", COTERIE_SEED: "1", COTERIE_SEEDS: "x" }).length,
    3,
  );
  for (const name of ["COTERRA_DATA", "COTERI_DATA"])
    t.regex(warningsOf({ [name]: "x" }).join(), /COTERIE_DATA/);
  t.regex(warningsOf({ COTERIE_DATA_DIR: "x" }).join(), /Did you mean COTERIE_DATA/);
  t.regex(warningsOf({ COTERIE_PORT: "7201" }).join(), /Its variables are COTERIE_ID, /);
});

test("the variables of other packages, other programs, Kubernetes and Docker get no warning", (t) => {
  const names = `COTERIE_SEEDS coterie_seeds COTERIE_API_TOKEN COTERIE_SOCKETS COOKIE_SECRET APP_COTERIE_DATA
    COTERIE_SERVICE_HOST COTERIE_ETCD_SERVICE_PORT_PEER COTERIE_PORT_7201_TCP_ADDR COTERIE_ENV_LANG`.split(
    /\s+/,
  );
  const env = Object.fromEntries(names.map((name) => [name, "x"]));
  t.deepEqual(
    warningsOf({ ...env, COTERIE_BROKER_PORT: "tcp://10.0.0.1:5672", COTERIE_NAME: "/web/coterie" }),
    [],
  );
});

test("a duration needs a known unit for each number", (t) => {
  for (const text of ["90m", "1.5h", "1h30m", " 1 Hour 30 min ", "5400s"])
    t.is(parseDuration(text), 5_400_000, text);
  for (const text of ["", "90", "1h30", "-1h", "1,5h", "6M", "1 month", "h"])
    t.is(parseDuration(text), undefined, text);
});

test("a time needs a zone, and a date that exists", (t) => {
  const ends = [
    "T14:05Z",
    "t14:05:00.000123z",
    " 14:05:00 UTC",
    " 14:05:00+00",
    " 15:05:00 +0100 CET",
    " 19:35+05:30",
    " 9:05 GMT-5",
    " 02:05 PM Z",
  ];
  for (const end of ends) t.is(parseTime(`2024-02-29${end}`), Date.UTC(2024, 1, 29, 14, 5), end);
  for (const end of [
    "02-29T14:05Z",
    "13-01T14:05Z",
    "01-31T25:05Z",
    "01-31T14:05",
    "01-31 14:05 CST",
    "01-31 14:05+25",
    "01-31",
  ])
    t.is(parseTime(`2025-${end}`), undefined, end);
});
