import { OptionError } from "@coterie/options";

export const tagLimits = { tagsMax: 10, tagLengthMax: 100 } as const;

/** Checks the tags of a job or a message. Throws `OptionError`. */
export function checkTags(tags: unknown): void {
  const { tagsMax, tagLengthMax } = tagLimits;
  const isTag = (tag: unknown): boolean =>
    typeof tag === "string" && tag !== "" && tag.length <= tagLengthMax && tag.isWellFormed();
  if (!(Array.isArray(tags) && tags.length <= tagsMax && [...tags].every(isTag)))
    throw new OptionError(
      `tags must be a list of at most ${tagsMax} strings of 1 to ${tagLengthMax} characters.`,
    );
}
