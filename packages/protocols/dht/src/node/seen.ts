import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import { OptionError } from "@coterie/options";
import { identifierOf } from "../core/identifiers.ts";
import { contextOf } from "../core/storage/siblings.ts";
import { Context, type Siblings } from "../gen/dht.ts";

/** Encodes the versions of a key that a reader has seen. The string may be sent to a browser and back. Empty if none. */
export function seenAsText(key: string, siblings: Siblings): string {
  const { seen } = contextOf(siblings);
  if (seen.length === 0) return "";
  return base64Encode(Context.encode({ seen, id: identifierOf(key) }).finish(), "url");
}

/** Throws `OptionError` if the string is invalid or belongs to another key. */
export function seenFromText(key: string, text: string): Pick<Siblings, "seen"> {
  const { seen, id } = decoded(text);
  if (id !== 0 && id !== identifierOf(key))
    throw new OptionError(
      `This \`seen\` belongs to another key. Pass the one that get returned for ${JSON.stringify(key)}.`,
    );
  return { seen };
}

function decoded(text: string): Context {
  try {
    return Context.decode(base64Decode(text));
  } catch (cause) {
    throw new OptionError("seen must be a string that get has returned.", { cause });
  }
}
