// A function cannot be passed to the node's thread. So that thread asks the application's thread for the bucket's credentials.
import { once } from "node:events";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import { errorText } from "@coterie/node-kit";
import type { BackupCredentials, CredentialsProvider } from "../backup/buckets/credentials.ts";
import type { BackupLocation } from "../backup/settings.ts";
import type { ClusterOptions } from "../cluster-options.ts";

const places = ["backup", "restore"] as const;
const placeholder = "a function in the application's thread";

export interface CredentialsRequest {
  readonly type: "credentials";
  readonly place: (typeof places)[number];
  readonly port: MessagePort;
}

function replaced(
  options: ClusterOptions,
  replace: (given: unknown, place: CredentialsRequest["place"]) => unknown,
): ClusterOptions {
  const changed = places.flatMap((place) => {
    const location = options[place] as BackupLocation | undefined;
    return location?.credentials
      ? [[place, { ...location, credentials: replace(location.credentials, place) }]]
      : [];
  });
  return { ...options, ...Object.fromEntries(changed) };
}

export const withoutProviders = (options: ClusterOptions): ClusterOptions =>
  replaced(options, (given) => (typeof given === "function" ? placeholder : given));

export const withProviders = (options: ClusterOptions, parent: MessagePort): ClusterOptions =>
  replaced(options, (given, place) => (given === placeholder ? () => ask(parent, place) : given));

async function ask(parent: MessagePort, place: CredentialsRequest["place"]): Promise<BackupCredentials> {
  const { port1, port2: port } = new MessageChannel();
  parent.postMessage({ type: "credentials", place, port } satisfies CredentialsRequest, [port]);
  const [answer] = await once(port1, "message").finally(() => port1.close());
  if (typeof answer === "string") throw new Error(answer);
  return answer as BackupCredentials;
}

export async function answerCredentials(
  options: ClusterOptions,
  { place, port }: CredentialsRequest,
): Promise<void> {
  const provider = (options[place] as BackupLocation).credentials as CredentialsProvider;
  try {
    const { accessKeyId, secretAccessKey, sessionToken, expiration } = (await provider()) ?? {};
    port.postMessage({ accessKeyId, secretAccessKey, sessionToken, expiration });
  } catch (error) {
    port.postMessage(errorText(error));
  }
}
