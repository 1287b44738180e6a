/** Conflict-free replicated data types: replicas change data independently and always converge. */
export type { AllowUndefined, ReadonlyCausalContext } from "@coterie/clocks";
export { schema } from "./all-parts.ts";
export {
  type Awareness,
  type AwarenessChange,
  type AwarenessOptions,
  createAwareness,
} from "./awareness/awareness.ts";
export {
  colorOf,
  type Person,
  type Place,
  type Presence,
  type PresenceChannel,
} from "./awareness/presence.ts";
export { type WriteAccess, writeAccessOf } from "./awareness/write-access.ts";
export { Reader } from "./bytes/reader.ts";
export { Writer } from "./bytes/writer.ts";
export { type BoundedCounter, type BoundedCounterType, boundedCounter } from "./counters/bounded-counter.ts";
export { type CausalCounterType, causalCounter } from "./counters/causal-counter.ts";
export { type GCounterType, gCounter } from "./counters/g-counter.ts";
export { type PNCounter, type PNCounterType, pnCounter } from "./counters/pn-counter.ts";
export type { Hunk } from "./diff/hunks.ts";
export { textHunks } from "./diff/text-hunks.ts";
export { createDocument, type Document, decodeDocument } from "./document/document.ts";
export type { DocumentEvent, DocumentListener } from "./document/events.ts";
export type { BoundedCounterView } from "./document/leaves/bounded.ts";
export type { CounterView } from "./document/leaves/counter.ts";
export type { ExtremeView } from "./document/leaves/extreme.ts";
export type { FlagView } from "./document/leaves/flag.ts";
export type { RegisterView, SiblingsView } from "./document/leaves/registers.ts";
export type { GrowingSetView, SetView, TwoPhaseSetView } from "./document/leaves/sets.ts";
export type { TreeNode, TreeView } from "./document/leaves/tree.ts";
export type { DocumentEncodeOptions, DocumentOptions } from "./document/options.ts";
export type {
  ChangeOf,
  LeafSchema,
  ListOfSchema,
  ListOfView,
  ListSchema,
  ListView,
  MapSchema,
  MovableListSchema,
  MovableListView,
  RecordSchema,
  RecordView,
  RichTextSchema,
  RichTextView,
  Schema,
  SchemaParts,
  TextSchema,
  TextView,
  ValueAt,
  ValueOf,
  ViewOf,
} from "./document/schema/schema.ts";
export { type DocumentVersion, decodeDocumentVersion, encodeDocumentVersion } from "./document/version.ts";
export type { EditorUndo, EditorUndoOptions } from "./document/views/text-in.ts";
export { type EditableRichText, type EditableText, textIn } from "./document/views/text-in.ts";
export { trackValue } from "./document/views/track-value.ts";
export { isDrawn, labelOf } from "./drawn-ids.ts";
export {
  CorruptBytesError,
  CrdtError,
  HistoryForgottenError,
  HistoryNotKeptError,
  InvalidArgumentError,
  InvalidUpdateError,
  InvalidValueError,
  LimitExceededError,
  PendingFullError,
  RemovedValueError,
  ReplicaReusedError,
  UnknownVersionError,
} from "./errors.ts";
export { disableWinsFlag, enableWinsFlag, type FlagType } from "./flags/flags.ts";
export { causal } from "./kernel/causal.ts";
export { boolean, bytes, type Codec, integer, json, type Key, number, text } from "./kernel/codec.ts";
export { decodeCausalContext, encodeCausalContext } from "./kernel/context.ts";
export { type DotFun, type DottedValue, dotFun } from "./kernel/dot-fun.ts";
export { type DotMap, dotMap } from "./kernel/dot-map.ts";
export { type DotSet, dotSet } from "./kernel/dot-set.ts";
export type { Causal, CausalLattice, CausalType, DotStore } from "./kernel/dot-store.ts";
export { copy, decode, encode, type Lattice, mergeEncoded } from "./kernel/lattice.ts";
export { brokenLaws } from "./kernel/laws.ts";
export { type MessageCodec, stateCodec } from "./kernel/state-codec.ts";
export { type StateVersion, versionOf } from "./kernel/state-version.ts";
export type { Tally } from "./kernel/tally.ts";
export { createList, decodeList, type List, type ListOptions } from "./list/list.ts";
export {
  createMovableList,
  decodeMovableList,
  type MovableList,
  type MovableListOptions,
} from "./list/movable-list.ts";
export { type LWWMap, type LWWMapType, lwwMap } from "./maps/lww-map.ts";
export { type ORMap, type ORMapType, orMap } from "./maps/or-map.ts";
export {
  type LWWRegister,
  type LWWRegisterType,
  lwwRegister,
  type Stamp,
  type Stamped,
} from "./registers/lww-register.ts";
export {
  type ExtremeRegister,
  type ExtremeRegisterType,
  maxRegister,
  minRegister,
} from "./registers/max-register.ts";
export { type MVRegisterType, mvRegister } from "./registers/mv-register.ts";
export type { Attributes, Expand } from "./rich/mark.ts";
export {
  createRichText,
  decodeRichText,
  type FormattedText,
  type RichText,
  type RichTextEvent,
  type RichTextOptions,
} from "./rich/rich-text.ts";
export type { FormattedRange } from "./rich/runs.ts";
export type { ElementId } from "./sequence/content.ts";
export type { Cursor, CursorSide } from "./sequence/cursor.ts";
export type { ApplyReport } from "./sequence/engine.ts";
export type { ChangeEvent, ChangeListener, Step } from "./sequence/events/changes.ts";
export type { Compression, EncodeOptions } from "./sequence/formats/body.ts";
export type { SequenceLimits } from "./sequence/options.ts";
export type { MissingCause } from "./sequence/replicas.ts";
export type { Editable, Replicated, TimeTravel } from "./sequence/replicated.ts";
export type { GroupingUndo, Undo, UndoOptions } from "./sequence/undo/undo.ts";
export { decodeVersion, encodeVersion, type Version } from "./sequence/version.ts";
export { type GSetType, gSet } from "./sets/g-set.ts";
export { type ORSet, type ORSetType, orSet } from "./sets/or-set.ts";
export { type RemoveWinsSet, type RemoveWinsSetType, removeWinsSet } from "./sets/remove-wins-set.ts";
export { type TwoPhaseSet, type TwoPhaseSetType, twoPhaseSet } from "./sets/two-phase-set.ts";
export {
  type AntiEntropy,
  type AntiEntropyHandle,
  type AntiEntropyOptions,
  createAntiEntropy,
} from "./sync/anti-entropy.ts";
export type { BytesChannel, Closable, SyncHost } from "./sync/channel.ts";
export { createDeltaSync, type DeltaSync, type DeltaSyncOptions } from "./sync/delta-sync.ts";
export {
  createLongMessages,
  type LongMessages,
  type LongMessagesHandle,
  type LongMessagesOptions,
} from "./sync/long/long-messages.ts";
export { documentSource, type SyncSource, sequenceSource } from "./sync/source.ts";
export {
  createText,
  decodeText,
  type Text,
  type TextEvent,
  type TextListener,
  type TextOptions,
  type TextStep,
} from "./text/text.ts";
export type { TreePlace } from "./tree/chosen-place.ts";
export { type MovableTree, type MovableTreeType, movableTree } from "./tree/movable-tree.ts";
export { type Move, type MoveLog, treeRoot } from "./tree/move-log.ts";
