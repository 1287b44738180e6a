import { unquote } from "@coterie/options";
import { InvalidOptionError } from "../errors.ts";

const placeholder =
  /(?<!ex|inter)(?:replace|change)(?:[\W_](?:this|me)(?![a-z])|this|me(?!nt))|^0{16,}$|your[\W_](?:\w+[\W_])?secret|secret[\W_](?:goes[\W_])?here|placeholder|same random (?:text|string)|^<[\w -]+>$/i;
/** Stricter than `unexpandedVariable`, because a random secret may contain `$` or `%`. */
const reference = /^(?:\$\(.+\)|`[\w./-]+(?: .*)?`|\$\{.+\}|\$[A-Z_]+|%[A-Z_]+%|\$?\{\{.+\}\})(?:\s+#.*)?$/;
const storeReference = /^(?:op:\/\/|arn:aws[\w-]*:|@Microsoft\.KeyVault\(|vault:[\w-]+\/|process\.env[.[])/;
const objectText = /\[object [A-Z]\w+\]/;
const path = /^(?:file:|(?:\.\.?|~)\/[\p{L}\d _./@+()-]*(?:\s#.*)?$|\/(?:run|etc|var|mnt|secrets?)\/)/u;
/** A random secret can have these forms too, so they count only with a telling word. */
const likeReference = /^(?:\$(?:env:)?\w+|%\w+%|__\w+__)(?:\s+#.*)?$|[$#]\{[\w.]+\}/i;
const likePath = /^(?:[A-Za-z]:)?[\w.-]*(?:[/\\][\w.-]+)+$/;
const tellingWord = /secret|Secret|SECRET|coterie|Coterie|COTERIE|PASSWORD|CLUSTER|[a-z]{3}\.(?:txt|key)$/;
/** Random base64 often has slashes. Unlike a path, it keeps changing between small letters, capitals and digits. */
const likeRandom = /(?:(?:[a-z][A-Z\d]|\d[A-Za-z]).*?){4}/;
/** 64 random bits make a secret of any text around them. */
const randomHex = /[\da-f]{16}/i;
const command = /^(?:openssl rand|head -c ?\d+) /;

/** Why other people can guess a secret, as the end of a sentence; undefined if there is no known reason. */
export function whyGuessable(secret: string): string | undefined {
  const text = unquote(secret);
  if (placeholder.test(text)) return "is a placeholder";
  if (objectText.test(text)) return "is an object or a promise that was converted to text";
  if (storeReference.test(text)) return "is a reference to a secret instead of its value";
  const isTelling = tellingWord.test(text) && !randomHex.test(text);
  if (reference.test(text) || command.test(text) || (isTelling && likeReference.test(text)))
    return "is a variable or a command that was not replaced with its value";
  if (path.test(text) || (isTelling && likePath.test(text) && !likeRandom.test(text)))
    return "is the path of a file instead of the file's content";
  return undefined;
}

/** Matches an address that other machines cannot connect to. */
export const onThisMachine: RegExp = /^(?:ipc:|tcp:\/\/(?:127\.\d+\.\d+\.\d+|localhost|\[::1\]):)/;

/** Throws if other machines could connect with a secret that they can guess. `reason` is the result of `whyGuessable`. */
export function refuseGuessable(
  name: string,
  reason: string | undefined,
  listen: string,
  ErrorClass: new (message: string) => Error = InvalidOptionError,
): void {
  if (reason === undefined || onThisMachine.test(listen)) return;
  throw new ErrorClass(
    `${name} ${reason}, so others could guess it and read all data. Give all nodes the same random secret, such as the output of "openssl rand -hex 32".`,
  );
}

/** What a secret contains that its other copies may lack; undefined if it has nothing of that kind. */
export function strayPartOf(secret: string): string | undefined {
  if (secret.includes("\0")) return "is UTF-16 that was read as UTF-8";
  if (unquote(secret) !== secret) return "has white space or quotes around it";
  if (/[\r\n]/.test(secret)) return "has several lines";
  if (/\s#/.test(secret)) return "seems to end with a comment";
  return undefined;
}
