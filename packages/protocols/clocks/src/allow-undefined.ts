// A copy of the type in @coterie/options, on which this package does not depend.

/**
 * Options as a factory takes them: each optional one may be `undefined`, which selects its default, even with
 * `exactOptionalPropertyTypes`.
 */
export type AllowUndefined<Options> = {
  [Name in keyof Options]: Options[Name] | (object extends Pick<Options, Name> ? undefined : never);
};
