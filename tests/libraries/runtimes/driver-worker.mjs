// SPDX-License-Identifier: MIT
// The driver of the JavaScript client as a Worker. The request is its input, the response its
// output.
import {drive} from '../both/drive.mjs'

async function* linesOf(body) {
  let rest = ''
  for await (const text of body.pipeThrough(new TextDecoderStream())) {
    const lines = text.split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop()
    yield* lines
  }
}

export default {
  fetch(request) {
    const utf8 = new TextEncoder()
    return new Response(new ReadableStream({
      start(output) {
        drive(linesOf(request.body), line => output.enqueue(utf8.encode(line)))
      }
    }))
  }
}
