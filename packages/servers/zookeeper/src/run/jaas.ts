import { ZooKeeperOptionError } from "../errors.ts";

/** Reads the users of a JAAS file: `user_NAME="PASSWORD"` in the section `name`. */
export function usersOf(text: string, name = "Server"): Readonly<Record<string, string>> {
  // A comment may follow a value, and a quoted value may contain the characters of a comment.
  const written = text.replace(/("[^"\n]*"|'[^'\n]*')|\/\*[\s\S]*?\*\/|(?:\/\/|^\s*#).*$/gm, "$1");
  const sections = [...written.matchAll(/([^\s;{}]+)\s*\{((?:"[^"]*"|[^}"])*)\}/g)];
  const section = sections.find(([, title]) => title === name)?.[2];
  const other = section
    ?.match(/[\w.]+(?=\s+(?:required|requisite|sufficient|optional)\b)/g)
    ?.find((one) => one.includes(".") && !/\.(Digest|Plain)LoginModule$/.test(one));
  if (other !== undefined)
    throw new ZooKeeperOptionError(
      `The JAAS file uses ${other}, which is not supported. Kerberos and custom modules are not available: use DigestLoginModule, or client certificates.`,
    );
  const users = [...(section ?? "").matchAll(/\buser_([^\s=]+)\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s;"']+))/g)];
  if (users.length === 0)
    throw new ZooKeeperOptionError(
      `The JAAS file has no users. Add user_NAME="PASSWORD" to its section ${name} { ... };`,
    );
  return Object.fromEntries(
    users.map(([, user, double, single, plain]) => [user, double ?? single ?? plain]),
  );
}
