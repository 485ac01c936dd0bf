// SPDX-License-Identifier: MIT
// Files that become values, and values that become files.

// Stores FILES in FOLDER, each under its name.
async function upload(folder, files) {
  const names = []
  for (const file of files) {
    const name = folder + nameOfText(file.name)
    notify(`Uploading ${show(name)}, ${sizeText(file.size)}...`)
    if (await send(name, file, {'If-None-Match': '*'})) names.push(name)
  }
  const [first, ...others] = names
  if (!first) return hush()
  if (others.length === 0) location.hash = linkTo({key: first})
  notify(`${others.length ? countText(names.length, 'file') : show(first)} saved.`)
}

// Replaces another value only after a question, and keeps its TTL and metadata.
async function send(name, body, headers) {
  try {
    return await ask(pathOf(name), {method: 'PUT', body, headers})
  } catch (error) {
    if (error.status !== 412) throw error
  }
  if (!(await confirmThat(`${show(name)} already exists.`, 'Overwrite'))) return false
  const {meta, expires} = (await inform(name)) ?? {}
  return send(name, body, encodeStored({type: body.type || BYTES_TYPE, meta, expires}).headers)
}

// The folder on which files are dropped, or which the list shows.
const folderAt = target =>
  target.closest('[data-folder]')?.dataset.folder ?? enclosingFolder(place)

function markDrop(target) {
  document.querySelector('.drop')?.classList.remove('drop')
  target?.classList.add('drop')
}

function acceptFiles() {
  const area = part('keys')
  const picker = part('files')
  part('upload').onclick = () => picker.click()
  picker.onchange = async () => {
    await attempt(() => upload(folderAt(area), [...picker.files]))
    picker.value = ''
  }
  area.ondragover = event => {
    if (!event.dataTransfer.types.includes('Files') || part('upload').hidden) return
    event.preventDefault()
    markDrop(event.target.closest('[data-folder]') ?? area)
  }
  area.ondragleave = () => markDrop(null)
  area.ondrop = event => {
    event.preventDefault()
    markDrop(null)
    attempt(() => upload(folderAt(event.target), [...event.dataTransfer.files]))
  }
}

// Links send no token. So the page itself loads the file if there is one.
async function download(name) {
  const load = async () => urlOf(await (await ask(pathOf(name))).blob())
  const href = me.name ? await load() : pathOf(name)
  make('a', {href, download: show(name.slice(folderOf(name).length))}).click()
  if (me.name) setTimeout(() => URL.revokeObjectURL(href), 60000)
}
