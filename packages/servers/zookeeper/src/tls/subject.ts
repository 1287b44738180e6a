import { type Der, oidOf, partsOf, readDer } from "./der.ts";

/** RFC 2253 has names for these attributes only. */
const names: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "STREET",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "0.9.2342.19200300.100.1.1": "UID",
  "0.9.2342.19200300.100.1.25": "DC",
};

/** The encodings of ASN.1's string types, by tag. */
const encodings: Readonly<Record<number, string>> = {
  12: "utf-8",
  19: "latin1",
  20: "latin1",
  22: "latin1",
  30: "utf-16be",
};

const versionTag = 0xa0;

/** The subject of a certificate as Java writes it. ACLs of the scheme `x509` are compared with this text. */
export function subjectOf(certificate: Buffer): string {
  const fields = partsOf(partsOf(readDer(certificate))[0]);
  const subject = fields[fields[0]?.tag === versionTag ? 5 : 4];
  return partsOf(subject)
    .map((group) => partsOf(group).map(attributeOf).join("+"))
    .reverse()
    .join(",");
}

function attributeOf(attribute: Der): string {
  const [type, value] = partsOf(attribute);
  const oid = oidOf(type);
  const encoding = encodings[value!.tag];
  if (names[oid] === undefined || encoding === undefined)
    return `${names[oid] ?? oid}=#${value!.encoded.toString("hex")}`;
  const text = new TextDecoder(encoding, { ignoreBOM: true })
    .decode(value!.content)
    .replace(/[,=+<>#;"\\]/g, "\\$&")
    .replace(/^ +| +$/g, (spaces) => "\\ ".repeat(spaces.length))
    .replaceAll("\0", "\\00");
  return `${names[oid]}=${text}`;
}
