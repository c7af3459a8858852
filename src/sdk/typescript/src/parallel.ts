// Runs many calls, a few at a time.

/**
 * Returns the results in the order of the items. After the first error, it starts no further call, waits for those in
 * progress, and throws that error.
 */
export async function mapInParallel<Item, Result>(
  items: readonly Item[],
  concurrency: number,
  call: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results = new Array<Result>(items.length);
  const errors: unknown[] = [];
  const remaining = items.entries();
  const runSome = async (): Promise<void> => {
    for (const [index, item] of remaining) if (errors.length === 0) results[index] = await call(item);
  };

  const length = Math.min(concurrency, items.length);
  await Promise.all(Array.from({ length }, () => runSome().catch((error: unknown) => errors.push(error))));
  if (errors.length > 0) throw errors[0];
  return results;
}
