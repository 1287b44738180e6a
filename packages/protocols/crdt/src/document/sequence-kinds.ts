import { getOrCreate } from "../collections.ts";
import { createList, decodeList } from "../list/list.ts";
import { createMovableList, decodeMovableList } from "../list/movable-list.ts";
import { Slots } from "../list/slots.ts";
import { Values } from "../list/values.ts";
import { createRichText, decodeRichText } from "../rich/rich-text.ts";
import { RichUnits } from "../rich/rich-units.ts";
import type { SequenceOptions } from "../sequence/options.ts";
import { TextFactory } from "../text/text.ts";
import { Units } from "../text/units.ts";
import { planText } from "./assign/plan.ts";
import { planList, planMovableList } from "./assign/plan-lists.ts";
import { planRichText } from "./assign/plan-rich-text.ts";
import type { SequenceKind } from "./contents/sequences.ts";
import { Rebase } from "./forgetting/rebase.ts";
import { MovableListRebase } from "./forgetting/rebase-movable-list.ts";
import { RichTextRebase } from "./forgetting/rebase-rich-text.ts";
import type { ListSchema, MovableListSchema, RichTextSchema, TextSchema } from "./schema/schema.ts";
import { storedCodec } from "./schema/stored-codecs.ts";
import { FormattedTextView, ItemsView, PlainTextView, ValuesView } from "./views/sequence-views.ts";

const factories = new WeakMap<SequenceOptions, TextFactory>();

function factoryFor(options: SequenceOptions): TextFactory {
  return getOrCreate(factories, options, () => new TextFactory(options));
}

export const plainText: SequenceKind<TextSchema> = {
  name: "text",
  factory: factoryFor,
  empty: (_, options) => factoryFor(options).empty(),
  decoded: (_, bytes, options) => factoryFor(options).decoded(bytes),
  content: () => new Units(),
  View: PlainTextView,
  plan: planText,
  Rebase,
};

export const formattedText: SequenceKind<RichTextSchema> = {
  name: "richText",
  empty: ({ marks }, options) => createRichText({ ...options, marks }),
  decoded: ({ marks }, bytes, options) => decodeRichText(bytes, { ...options, marks }),
  content: () => new RichUnits(),
  View: FormattedTextView,
  plan: planRichText,
  Rebase: RichTextRebase,
};

export const values: SequenceKind<ListSchema<unknown>> = {
  name: "list",
  empty: ({ codec }, options) => createList(storedCodec(codec), options),
  decoded: ({ codec }, bytes, options) => decodeList(storedCodec(codec), bytes, options),
  content: ({ codec }) => new Values(storedCodec(codec)),
  View: ValuesView,
  plan: planList,
  Rebase,
};

export const movableValues: SequenceKind<MovableListSchema<unknown>> = {
  name: "movableList",
  empty: ({ codec }, options) => createMovableList(storedCodec(codec), { ...options, records: true }),
  decoded: ({ codec }, bytes, options) =>
    decodeMovableList(storedCodec(codec), bytes, { ...options, records: true }),
  content: ({ codec }) => new Slots(storedCodec(codec)),
  View: ItemsView,
  plan: planMovableList,
  Rebase: MovableListRebase,
};
