// Collects settings from all places where ZooKeeper and its container images look for them.
import { dirname, join } from "node:path";
import { decodeTextFile, unquote } from "@coterie/options";
import { ZooKeeperOptionError } from "../errors.ts";
import { ignoredVariables, type Variables } from "./ignored-variables.ts";
import { Properties } from "./properties.ts";

/** What the command line reads from its machine. */
export interface Machine {
  readonly variables: Variables;
  readonly hostName: string;
  read(file: string): Promise<Buffer>;
}

const jvmVariables = [
  "JAVA_TOOL_OPTIONS",
  "JDK_JAVA_OPTIONS",
  "JAVA_OPTS",
  "KAFKA_OPTS",
  "SERVER_JVMFLAGS",
  "JVMFLAGS",
  "_JAVA_OPTIONS",
];

/** ZooKeeper's start scripts run these files, if they are next to `zoo.cfg`. */
const scripts = ["zookeeper-env.sh", "java.env", "environment"];

/** The variables of the image `zookeeper`, with their keys. */
const imageKeys: Readonly<Record<string, string>> = {
  ZOO_DATA_DIR: "dataDir",
  ZOO_TICK_TIME: "tickTime",
  ZOO_MAX_CLIENT_CNXNS: "maxClientCnxns",
  ZOO_ADMINSERVER_ENABLED: "admin.enableServer",
  ZOO_4LW_COMMANDS_WHITELIST: "4lw.commands.whitelist",
};

/** Variables with which other images turn on authentication or TLS. */
const securityVariable =
  /^ZOO_(\w+_)?(AUTH|TLS|SSL|SASL|KERBEROS|USERS|PASSWORDS)(_|$)|^ZOOKEEPER_(\w+_)?(AUTH|SSL|SASL|KERBEROS|SECURE)(_|$)/;
/** Details that have no effect unless a variable `…_ENABLE` is on, and the variables that Kubernetes sets for services. */
const inactiveVariable = /^ZOO_TLS_(?!\w*ENABLE)|_SERVICE_(HOST|PORT)|_PORT_\d+_/;

export const isOff = (value: string): boolean => /^(false|no|off|0|)$/i.test(value);

/** `isZooCfg`: whether the settings come from a `zoo.cfg`, or from variables that replace it. */
export async function readSources(
  file: string | undefined,
  jvmFlags: readonly string[],
  machine: Machine,
): Promise<{ readonly properties: Properties; readonly isZooCfg: boolean }> {
  const { variables } = machine;
  refuseSecurityVariables(variables);
  const properties = new Properties();
  for (const name of jvmVariables) addJvmFlags(properties, wordsOf(variables[name] ?? ""), name);
  if (file !== undefined)
    for (const script of scripts.map((name) => join(dirname(file), name)))
      addJvmFlags(properties, flagsOfScript(await readIfPresent(script, machine)), script);
  addJvmFlags(properties, jvmFlags, "the command line");
  const isImage = file === undefined && Boolean(variables.ZOO_SERVERS);
  if (isImage) {
    for (const [name, key] of Object.entries(imageKeys))
      if (variables[name])
        properties.set(key, key === "dataDir" ? variables[name] : unquote(variables[name]), name);
    properties.parse(wordsOf(unquote(variables.ZOO_SERVERS!)).join("\n"), "ZOO_SERVERS");
  }
  properties.parse(wordsOf(variables.ZOO_CFG_EXTRA ?? "").join("\n"), "ZOO_CFG_EXTRA");
  if (file !== undefined) properties.parse(decodeTextFile(await machine.read(file)), file);
  const dynamic = properties.text("dynamicConfigFile");
  if (dynamic) properties.parse(decodeTextFile(await machine.read(dynamic)), dynamic);
  for (const notice of noticesOf(variables, isImage)) properties.notices.add(notice);
  return { properties, isZooCfg: file !== undefined || isImage };
}

function noticesOf(variables: Variables, isImage: boolean): string[] {
  const ofImage = ["ZOO_SERVERS", ...Object.keys(imageKeys)];
  const unused = isImage ? [] : ofImage.filter((name) => variables[name]);
  const isOneWord = (text: string): boolean =>
    unquote(text) !== text.trim() && /\s(-|\S+=)/.test(unquote(text));
  return [
    ...ignoredVariables(variables, [...ofImage, "ZOO_MY_ID", "ZOO_CFG_EXTRA"]),
    ...unused.map(
      (name) => `The variable ${name} is ignored. It counts only with ZOO_SERVERS, and without a zoo.cfg.`,
    ),
    ...[...jvmVariables, "ZOO_CFG_EXTRA"]
      .filter((name) => isOneWord(variables[name] ?? ""))
      .map(
        (name) => `The variable ${name} is in quotes, so it is read as a single setting. Remove the quotes.`,
      ),
  ];
}

function refuseSecurityVariables(variables: Variables): void {
  const names = Object.keys(variables).filter(
    (name) => securityVariable.test(name) && !inactiveVariable.test(name) && !isOff(variables[name] ?? ""),
  );
  if (names.length > 0)
    throw new ZooKeeperOptionError(
      `These security settings are not supported as variables: ${names.join(", ")}. Remove them, and use the keys of zoo.cfg, in a file or in ZOO_CFG_EXTRA.`,
    );
}

async function readIfPresent(file: string, machine: Machine): Promise<string> {
  try {
    return decodeTextFile(await machine.read(file));
  } catch (error) {
    if (["ENOENT", "EISDIR"].includes((error as NodeJS.ErrnoException).code ?? "")) return "";
    throw error;
  }
}

/** Splits at white space outside quotes, and removes the quotes. */
function wordsOf(text: string): string[] {
  const words = text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

/** Finds the server's JVM flags in a shell script, without running it. */
function flagsOfScript(script: string): string[] {
  return wordsOf(script.replace(/(^|\s)#.*$/gm, "").replaceAll("\\\n", ""))
    .filter((word) => !word.startsWith("CLIENT_JVMFLAGS"))
    .flatMap((word) => wordsOf(word.replace(/^\w+\+?=/, "")));
}

/** Properties of the JVM without the prefix `zookeeper.` that concern the server. */
const unprefixed = /^(jute\.maxbuffer|readonlymode\.enabled|znode\..+|java\.security\.auth\.login\.config)$/;
/** ZooKeeper reads these keys only from `zoo.cfg`. */
const fileOnly = /^(dataDir|clientPort.*|(server|group|weight)\.\d+)$/;

function addJvmFlags(properties: Properties, flags: readonly string[], source: string): void {
  for (const flag of flags) {
    const [, prefix, key, value = ""] = /^-D(zookeeper\.)?([^=]+)(?:=(.*))?$/s.exec(flag) ?? [];
    if (key === undefined || fileOnly.test(key)) continue;
    if (prefix !== undefined || unprefixed.test(key) || /^(quorum\.auth\.|sslQuorum)/.test(key))
      properties.set(key, value, source);
  }
}
