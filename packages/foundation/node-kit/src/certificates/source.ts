import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { OptionError } from "@coterie/options";
import { errorText } from "../errors.ts";

/** A certificate with its chain, its private key, and the authorities that are trusted, each in PEM. */
export interface Pems<Text = string | Buffer> {
  readonly cert: Text;
  readonly key: Text;
  readonly ca?: Text | undefined;
}

/** What messages call each part, such as the path of its file. */
export type CertificateNames = Pems<string>;

/** Where certificates come from. */
export interface CertificateSource<Text = string | Buffer> {
  readonly names: CertificateNames;
  read(): Promise<Pems<Text>>;
}

/** Its `read` throws `OptionError`, whose cause is the system's error. */
export function pemFiles(paths: Pems<string>, names: CertificateNames = paths): CertificateSource<Buffer> {
  // The process may change its working directory before it reads the files again.
  const folder = resolve();
  const read = (part: keyof Pems): Promise<Buffer> =>
    readFile(resolve(folder, paths[part]!)).catch((cause: unknown) => {
      throw unusable(names[part]!, cause);
    });
  return {
    names,
    read: async () => ({
      cert: await read("cert"),
      key: await read("key"),
      ...(paths.ca !== undefined && { ca: await read("ca") }),
    }),
  };
}

export function unusable(name: string, cause: unknown): OptionError {
  return new OptionError(
    `${name} cannot be used: ${errorText(cause)}. Use a certificate and its private key without a passphrase. All files must be in PEM.`,
    { cause },
  );
}
