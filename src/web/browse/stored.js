// SPDX-License-Identifier: MIT
// A value as the module keeps and sends it: {text, type, meta, expires}. If two people change
// different ones of these, the module merges them.

// VALUE is what load() has found, or null.
const storedOf = value =>
  value
    ? {
        text: value.text,
        type: value.entry.type ?? '',
        meta: value.entry.meta ?? {},
        expires: value.entry.expires
      }
    : undefined

const secondsLeft = expires => Math.max(1, Math.ceil((Date.parse(expires) - serverNow()) / 1000))

function encodeStored({text, type, meta, expires}) {
  const headers = {'Content-Type': type}
  for (const name in meta) headers['Aryavarth-Meta-' + name] = meta[name]
  if (expires) headers['Aryavarth-TTL'] = secondsLeft(expires)
  return {body: new Blob([text]), headers}
}

async function decodeStored(reply) {
  const prefix = 'aryavarth-meta-'
  const named = [...reply.headers].filter(([name]) => name.startsWith(prefix))
  const text = decode(await reply.arrayBuffer())
  return {
    text: isText(text) ? text : null,
    type: reply.headers.get('Content-Type') ?? '',
    meta: Object.fromEntries(named.map(([name, value]) => [name.slice(prefix.length), value])),
    expires: reply.headers.get('Aryavarth-Expires') ?? undefined
  }
}

// The server computes when a value expires. So that time differs a little from the page's.
function isSameStored(a, b) {
  if (!a || !b) return a === b
  const apart = Math.abs(Date.parse(a.expires) - Date.parse(b.expires))
  const isNear = a.expires === b.expires || apart < 60000
  const others = ({text, type, meta}) => JSON.stringify([text, type, Object.entries(meta).sort()])
  return isNear && others(a) === others(b)
}

// The module asks this if both have changed the same. The user decides later: until then, the change
// waits as one that the server refuses.
function resolveConflict({base, mine, theirs}) {
  if (isSameStored(mine, theirs)) return theirs // The reply to an earlier attempt got lost.
  throw new Refusal(412, base ? 'Somebody else has changed it.' : 'The key already exists.')
}
