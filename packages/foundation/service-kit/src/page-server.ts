export * from "@coterie/node-kit/web-server";
export {
  /** @deprecated Use `WebSocketAcceptor`. */
  WebSocketAcceptor as PageAcceptor,
  /** @deprecated Use `WebSocketAcceptorSettings`. */
  type WebSocketAcceptorSettings as PageAcceptorSettings,
} from "@coterie/node-kit/web-server";
export { checkUtf8, decodeBody, decodeParameters, decodeQuery } from "@coterie/server-shell/internal/http";
