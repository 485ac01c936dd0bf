// SPDX-License-Identifier: MIT
// The names of keys: how the page holds, sends and shows them.

// A key is any bytes. Here its name is a text: the bytes, percent-encoded as the server does it. One
// name begins with another one exactly if the bytes do.

const utf8 = new TextEncoder()

function nameOfBytes(bytes) {
  return Array.from(bytes, byte => {
    const letter = String.fromCharCode(byte)
    return /[\w.~/-]/.test(letter) ? letter : '%' + byte.toString(16).toUpperCase().padStart(2, '0')
  }).join('')
}

const nameOfText = text => nameOfBytes(utf8.encode(text))

// Also reads addresses that people have written by hand.
function bytesOf(name) {
  const parts = name.match(/%[0-9a-f]{2}|[^%]+|%/gi) ?? []
  return Uint8Array.from(
    parts.flatMap(part => (/^%./.test(part) ? parseInt(part.slice(1), 16) : [...utf8.encode(part)]))
  )
}

// The name of a key or prefix in a reply of the server.
function nameOfListed(entry) {
  if (entry.key_b64 === undefined) return nameOfText(entry.key ?? entry)
  return nameOfBytes(Uint8Array.from(atob(entry.key_b64), letter => letter.charCodeAt(0)))
}

// Sorts names as the server sorts keys: by their bytes.
const byBytes = (a, b) =>
  String.fromCharCode(...bytesOf(a)) < String.fromCharCode(...bytesOf(b)) ? -1 : 1

// The folder of a key ends with the last delimiter that has something after it.
const folderOf = (name, delimiter = '/') => foldersAlong(name.slice(0, -1), delimiter).at(-1) ?? ''

// UTF-8 as a text, or null.
function decode(bytes, isWhole = true) {
  const decoder = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true})
  try {
    return decoder.decode(bytes, {stream: !isWhole})
  } catch {
    return null
  }
}

// The key as a text, or null.
const textOf = name => decode(bytesOf(name))

const showCodes = (text, letters) =>
  text.replace(letters, letter => '\\x' + letter.codePointAt(0).toString(16).toUpperCase())

// Characters that turn the text after them, so that it reads as something else.
const TURNING = /[\u202a-\u202e\u2066-\u2069]/gu

// NAME for people. Characters that nobody can see or that turn the direction of the text are shown as
// codes. Bytes that are no text stay percent-encoded.
const showInField = name =>
  showCodes(textOf(name) ?? name, /[\p{Cc}\p{Zl}\p{Zp}\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu)

// A part of a path that would look empty.
const BLANK_PART = /(?<=^|\/)[\p{Zs}\p{Default_Ignorable_Code_Point}\u2800]+(?=\/|$)/gu

// Outside of a field, where people go on typing, blank parts are codes too.
const show = name => showInField(name).replace(BLANK_PART, blank => showCodes(blank, /./gu))
