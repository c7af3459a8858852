// Joins the TypeScript blocks of a page into one program: node examples.mjs PAGE PROGRAM
//
// The first block has the imports and the shared names, and each other block is a scope of its own. A comment after
// `console.log(…);` states what the call prints, and becomes an assertion.

import { readFileSync, writeFileSync } from "node:fs";

const [page, program] = process.argv.slice(2);
const blocks = [...readFileSync(page, "utf8").matchAll(/^```ts\n(.*?)^```$/gms)].map(([, code]) =>
  code.replace(
    /console\.log\((.*)\); +\/\/ (.*)/g,
    (_, shown, printed) => `equal(format(${shown}), ${JSON.stringify(printed)});`,
  ),
);
const [first, ...rest] = blocks;
const head = 'import { equal } from "node:assert/strict";\nimport { format } from "node:util";';
const tail = `console.log("ran ${blocks.length} examples");\n`;
writeFileSync(program, [head, first, ...rest.map((code) => `{\n${code}}`), tail].join("\n"));
