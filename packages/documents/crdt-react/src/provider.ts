import { InvalidArgumentError } from "@coterie/crdt";
import type { ConnectOptions, DocumentConnection } from "@coterie/crdt-sync/client";
import {
  createContext,
  createElement,
  type ReactElement,
  type ReactNode,
  useContext,
  useEffect,
  useMemo,
} from "react";
import { Session } from "./session.ts";
import { useStore } from "./store.ts";

export interface DocumentsProviderProps extends ConnectOptions {
  /** The address of the document server; may be relative to the page. */
  readonly url: string;
  readonly children?: ReactNode;
}

const SessionContext = createContext<Session | undefined>(undefined);

/**
 * Connects the components below it to a document server. A new `url`, `keep` or `account` starts a new connection with new
 * documents. A new `token` is used the next time that the server asks for one.
 */
export function DocumentsProvider({ url, children, ...options }: DocumentsProviderProps): ReactElement {
  // biome-ignore lint/correctness/useExhaustiveDependencies: the other options do not identify the documents.
  const session = useMemo(() => new Session(url, options), [url, options.keep, options.account]);
  useEffect(() => {
    session.options = options;
  });
  useEffect(() => session.start(), [session]);
  return createElement(SessionContext.Provider, { value: session }, children);
}

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (session === undefined)
    throw new InvalidArgumentError(
      'This hook needs a provider. Render the component inside <DocumentsProvider url="...">.',
    );
  return session;
}

/** Returns the provider's client, for example for `deleteKept`. Undefined until the provider is mounted. */
export function useDocumentClient(): DocumentConnection | undefined {
  return useStore(useSession().client);
}
