// SPDX-License-Identifier: MIT
// Adds a form to each operation on the page /docs, which sends the request and shows the reply.
const TEXT_MAX = 100000 // what is shown of a reply, which may never end
const store = new Store({url: '.'})

function headersOf(text) {
  const lines = text.split('\n').filter(line => line.trim())
  return new Headers(lines.map(line => line.split(/:(.*)/s).slice(0, 2)))
}

// Shows the text as it arrives.
async function show(reply, output) {
  const head = [...reply.headers].map(([name, value]) => `${name}: ${value}\n`).join('')
  output.textContent = `${reply.status} ${reply.statusText}\n${head}\n`
  const start = output.textContent.length
  const parts = reply.body?.pipeThrough(new TextDecoderStream()).getReader()
  for (let part; parts && !(part = await parts.read()).done;) {
    output.append(part.value)
    if (output.textContent.length - start < TEXT_MAX) continue
    output.textContent = output.textContent.slice(0, start + TEXT_MAX) + '\n...'
    return
  }
}

// Sends the request again with a token if it needs one.
async function send(path, options, output) {
  const reply = await store.fetch(path.replace(/^\//, ''), options)
  if (reply.status !== 401) return show(reply, output)
  const {title, detail} = await reply.json()
  await store.renewToken({status: 401, message: detail ?? title})
  return send(path, options, output)
}

function formOf({method, path, body, type}) {
  const plain = {spellcheck: false, autocomplete: 'off', autocapitalize: 'off'}
  const address = make('input', {value: path, required: true, ...plain})
  const value = type ? `Content-Type: ${type}` : ''
  const headers = make('textarea', {rows: 2, value, placeholder: 'Name: value', ...plain})
  const text = make('textarea', {rows: 3, value: body ?? '', ...plain})
  const fields = [
    ['Path', address],
    ['Headers', headers],
    ...(body === undefined ? [] : [['Body', text]])
  ]
  const output = make('pre', {hidden: true, tabIndex: 0, role: 'region', 'aria-label': 'Response'})
  const button = make('button', {className: 'main'}, `Send this ${method}`)
  const labels = fields.map(([name, field]) => make('label', {}, name, field))
  const form = make('form', {}, ...labels, button, output)
  let sending = null
  form.onsubmit = async event => {
    event.preventDefault()
    sending?.abort()
    const request = (sending = new AbortController())
    const {signal} = request
    output.hidden = false
    output.textContent = 'Sending...'
    try {
      const options = {method, headers: headersOf(headers.value), signal}
      await send(
        address.value,
        body === undefined ? options : {...options, body: text.value},
        output
      )
    } catch (error) {
      if (!signal.aborted) output.append(`\n${error.message}`)
    }
    request.abort() // The reply may go on beyond TEXT_MAX.
  }
  return form
}

for (const operation of document.querySelectorAll('[data-method]')) {
  const box = make('details', {}, make('summary', {}, 'Try it'))
  box.addEventListener('toggle', () => box.append(formOf(operation.dataset)), {once: true})
  operation.querySelector('pre').after(box)
}
