// What an edit changes in the configuration.

/** Pairs of a sign, ' ', '-' or '+', and a line: the shortest way from one to the other. */
export function diff(before, after) {
  const a = before.split('\n');
  const b = after.split('\n');
  const common = Array.from({ length: a.length + 1 }, () => new Array(b.length + 1).fill(0));
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      common[i][j] = a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }
  const lines = [];
  let i = 0;
  let j = 0;
  while (i < a.length || j < b.length) {
    if (i < a.length && j < b.length && a[i] === b[j]) {
      lines.push([' ', a[i++]]);
      j++;
    } else if (j >= b.length || (i < a.length && common[i + 1][j] >= common[i][j + 1])) {
      lines.push(['-', a[i++]]);
    } else {
      lines.push(['+', b[j++]]);
    }
  }
  return lines;
}

/** Of the lines of indented JSON, the changed ones, each below the lines that open its sections. */
export function changed(lines) {
  const depth = ([, line]) => line.search(/\S/);
  const shown = [];
  let sections = [];
  for (const it of lines) {
    sections = [...sections.filter((section) => depth(section) < depth(it)), it];
    if (it[0] !== ' ') {
      shown.push(...sections);
      sections = [];
    }
  }
  return shown;
}

const isSection = (value) => value !== null && typeof value === 'object' && !Array.isArray(value);

/** Keys in order at each depth, so that equal settings have equal texts. */
function sorted(value) {
  return isSection(value) ? Object.fromEntries(Object.keys(value).sort().map((key) => [key, sorted(value[key])])) : value;
}

export const write = (settings) => JSON.stringify(sorted(settings), null, 2);

/**
 * The current settings with the changes that led from `before` to `edited`. A list is one value.
 *
 * @param onConflict gets the path of each value whose other change the edit replaces
 */
export function merged(before, edited, current, onConflict) {
  if (write(before) === write(edited)) {
    return current;
  }
  if (!isSection(edited) || !isSection(current)) {
    if (write(current) !== write(before) && write(current) !== write(edited)) {
      onConflict([]);
    }
    return edited;
  }
  const sides = [isSection(before) ? before : {}, edited, current].map((it) => new Map(Object.entries(it)));
  return Object.fromEntries(Object.keys({ ...edited, ...current })
    .map((key) => [key, merged(...sides.map((it) => it.get(key)), (path) => onConflict([key, ...path]))])
    .filter(([, value]) => value !== undefined));
}
