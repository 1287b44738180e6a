import { createPrivateKey, X509Certificate } from "node:crypto";
import { getCiphers } from "node:tls";
import { decodeTextFile } from "@coterie/options";
import type { ZooKeeperTlsOptions } from "../options.ts";
import { OldCipherError, readPkcs12, type Store } from "../tls/pkcs12.ts";
import type { Properties } from "./properties.ts";
import type { Machine } from "./sources.ts";

/** The first bytes of Java's own formats, JKS and JCEKS. */
const javaFormats = ["feedfeed", "cececece"];

type Tls = Omit<ZooKeeperTlsOptions, "port" | "address">;

/** Reads the keys `ssl.*`, and the stores that they name. */
export async function tlsOf(properties: Properties, machine: Machine): Promise<Tls> {
  let opened = await openStores(properties, machine);
  const [own = "", ca] = ["keyStore", "trustStore"].map((name) => properties.text(`ssl.${name}.location`));
  const source: Tls["source"] = {
    names: { cert: own, key: own, ca },
    async read() {
      // Decrypting a store blocks the thread, so only a change is worth it.
      const areSame = await Promise.all(
        Array.from(opened.files, async ([file, bytes]) => bytes.equals(await machine.read(file))),
      );
      if (areSame.includes(false)) opened = await openStores(properties, machine);
      const { cert, key, clientCa } = opened.tls;
      return { cert, key, ca: clientCa };
    },
  };
  return { ...opened.tls, source };
}

async function openStores(
  properties: Properties,
  machine: Machine,
): Promise<{ readonly tls: Tls; readonly files: ReadonlyMap<string, Buffer> }> {
  const files = new Map<string, Buffer>();
  const read = async (file: string): Promise<Buffer> => {
    const bytes = await machine.read(file);
    files.set(file, bytes);
    return bytes;
  };
  return { tls: await readTls(properties, { ...machine, read }), files };
}

async function readTls(properties: Properties, machine: Machine): Promise<Tls> {
  const own = await storeOf("ssl.keyStore", properties, machine);
  if (own === undefined) throw properties.error("secureClientPort", "needs ssl.keyStore.location.");
  const [key] = own.keys;
  const leaf = key && own.certificates.find((one) => one.checkPrivateKey(key));
  if (key === undefined || leaf === undefined)
    throw properties.error("ssl.keyStore.location", "must contain a private key and its certificate.");
  const trusted = (await storeOf("ssl.trustStore", properties, machine))?.certificates ?? [];
  const clientAuth = properties.text("ssl.clientAuth")?.toLowerCase() || "need";
  if (clientAuth !== "need" && clientAuth !== "want" && clientAuth !== "none")
    throw properties.error("ssl.clientAuth", "must be need, want or none.");
  if (clientAuth !== "none" && trusted.length === 0)
    throw properties.error(
      "secureClientPort",
      "needs ssl.trustStore.location with the CA of the clients' certificates, or ssl.clientAuth=none.",
    );
  return {
    key: key.export({ format: "pem", type: "pkcs8" }),
    cert: [leaf, ...own.certificates.filter((one) => one !== leaf)].join(""),
    ...(clientAuth !== "none" && { clientCa: trusted.join(""), clientAuth }),
    ...protocolsOf(properties),
  };
}

async function storeOf(name: string, properties: Properties, machine: Machine): Promise<Store | undefined> {
  const key = `${name}.location`;
  const file = properties.text(key);
  const passwordFile = properties.text(`${name}.passwordPath`);
  const written = properties.text(`${name}.password`) ?? "";
  // The contents show the format. Java also opens PKCS12 files whose type is given as JKS.
  properties.text(`${name}.type`);
  if (!file) return undefined;
  const password = passwordFile
    ? decodeTextFile(await machine.read(passwordFile)).replace(/\r?\n$/, "")
    : written;
  const bytes = await machine.read(file);
  const convert = `Convert it with Java 11.0.12 or newer: keytool -importkeystore -srckeystore ${file} -destkeystore ${file}.p12 -deststoretype PKCS12`;
  if (javaFormats.includes(bytes.toString("hex", 0, 4)))
    throw properties.error(key, `is in Java's format JKS, but must be PKCS12 or PEM. ${convert}`);
  try {
    return bytes.includes("-----BEGIN ") ? readPem(String(bytes), password) : readPkcs12(bytes, password);
  } catch (error) {
    if (error instanceof OldCipherError)
      throw properties.error(key, `is encrypted with an old cipher. ${convert}`);
    throw properties.error(
      key,
      `cannot be opened. Check ${name}.password, and that ${file} is in the format PKCS12 or PEM.`,
    );
  }
}

function readPem(text: string, passphrase: string): Store {
  // A block that is cut off matches too, so that it causes an error.
  const blocks = (label: string): string[] =>
    text.match(new RegExp(`-----BEGIN ${label}-----[^]*?(-----END ${label}-----|$)`, "g")) ?? [];
  return {
    keys: blocks("[A-Z ]*PRIVATE KEY").map((key) => createPrivateKey({ key, passphrase })),
    certificates: blocks("CERTIFICATE").map((block) => new X509Certificate(block)),
  };
}

/** The versions of TLS that are enabled and have an enabled cipher suite. */
function protocolsOf(
  properties: Properties,
): Pick<ZooKeeperTlsOptions, "minVersion" | "maxVersion" | "ciphers"> {
  const lowest = properties.text("ssl.protocol");
  const enabled = properties.list("ssl.enabledProtocols") ?? (lowest === "TLSv1.3" ? [lowest] : undefined);
  const suites = properties
    .list("ssl.ciphersuites")
    ?.map(openSslName)
    .filter((suite) => getCiphers().includes(suite.toLowerCase()));
  const versions = (["TLSv1.2", "TLSv1.3"] as const).filter(
    (version) =>
      (enabled?.includes(version) ?? true) &&
      (suites?.some((suite) => suite.startsWith("TLS_") === (version === "TLSv1.3")) ?? true),
  );
  if (versions.length === 0)
    throw properties.error(
      suites === undefined ? "ssl.enabledProtocols" : "ssl.ciphersuites",
      "must allow TLSv1.2 or TLSv1.3, with a cipher suite that Node.js has.",
    );
  return {
    minVersion: versions[0]!,
    maxVersion: versions.at(-1)!,
    ...(suites && { ciphers: suites.join(":") }),
  };
}

/** Java's `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` is OpenSSL's `ECDHE-RSA-AES128-GCM-SHA256`. Suites of TLS 1.3 have one name. */
function openSslName(suite: string): string {
  if (!suite.includes("_WITH_")) return suite;
  return suite
    .replace(/^TLS_(RSA_WITH_)?|WITH_|CBC_|(?<=POLY1305)_SHA256/g, "")
    .replace("AES_", "AES")
    .replaceAll("_", "-");
}
