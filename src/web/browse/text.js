// SPDX-License-Identifier: MIT
// What the page shows of a value, and what it edits.

// The page loads no more than this of a text, and edits none that is longer.
const TEXT_BYTES = 256 * 1024
// Images, films and sounds are loaded whole.
const MEDIA_BYTES = 64 * 1024 * 1024

const TEXT_TYPE = 'text/plain; charset=utf-8'
const BYTES_TYPE = 'application/octet-stream' // of a value that was stored without one

const isText = text => text !== null && !/[\0-\x08\x0b\x0e-\x1a\x1c-\x1f]/.test(text)

// A text area makes one kind of line end of all. Texts that have both kinds are not edited here.
function hasOneLineEnd(text) {
  const rest = text.replaceAll('\r\n', '')
  return !rest.includes('\r') && (rest === text || !rest.includes('\n'))
}

const isJsonType = type => /^application\/([^;]*\+)?json\b/i.test(type)

const looksLikeJson = text => /^\s*[[{]/.test(text)

// Why TEXT is no JSON, or nothing.
function faultOf(text) {
  try {
    JSON.parse(text)
  } catch (error) {
    return error.message
  }
}

const STRING = '"[^"\\\\]*(?:\\\\.[^"\\\\]*)*"'

// Changes only the space between the words, because JavaScript rounds long numbers.
function indent(json) {
  let depth = 0
  const line = () => '\n' + '  '.repeat(Math.min(depth, 40))
  return json.replace(
    new RegExp(`(${STRING}|{\\s*}|\\[\\s*])|([[{])|([\\]}])|([,:])|\\s+`, 'g'),
    (_, whole, opening, closing, mark) => {
      if (whole) return whole.startsWith('"') ? whole : whole[0] + whole.at(-1)
      if (opening) return opening + (++depth, line())
      if (closing) return (--depth, line()) + closing
      return mark ? (mark === ',' ? ',' + line() : ': ') : ''
    }
  )
}

const squeeze = json => json.replace(new RegExp(`(${STRING})|\\s+`, 'g'), '$1')

// A short JSON in one line is indented for people, and saved in one line again.
const isFlat = (type, text) => isJsonType(type) && !text.includes('\n') && !faultOf(text)
