"use client";

export {
  type GroupingUndoControls,
  type Other,
  type UndoControls,
  useDocument,
  useOthers,
  usePresence,
  useRoom,
  useStatus,
  useUndo,
  useValue,
} from "./hooks.ts";
export type { DocumentStatus, Shared, SharedDocument, SharedText } from "./interface.ts";
export { DocumentsProvider, type DocumentsProviderProps, useDocumentClient } from "./provider.ts";
export { type TextRef, useText } from "./use-text.ts";
