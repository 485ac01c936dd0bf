// SPDX-License-Identifier: MIT
// Promise: the types of the npm package accept what JAVASCRIPT.md says about the module, and know
// the types of the user. tests/clients/run compiles this with the package; it is never run.
import {open} from 'aryavarth'

interface Task {
  text: string
  done: boolean
}

export async function work(file: File): Promise<string[]> {
  const store = await open({
    url: 'http://127.0.0.1:8080',
    prefix: 'todo/',
    conflict: ({mine, theirs}) => (mine.done ? mine : theirs)
  })
  const stop = store.live(() => console.log(store.status, store.user))
  for (const item of store.list<Task>('todo/'))
    if (item.value) await store.set(item, {...item.value, done: true})
  // @ts-expect-error: a task has a text
  await store.set(store.list<Task>()[0], {done: true})
  const photo = await store.add('todo/photos/', file)
  const task = await store.get<Task>('todo/1')
  await store.remove('todo/1')
  await store.present('todo/online/me')
  const reply = await store.fetch('keys?count')
  // @ts-expect-error: the options are those of fetch()
  await store.fetch('keys?count', {method: 1})
  // @ts-expect-error: the reply is a Response
  reply.txt()
  // @ts-expect-error: fetch() takes no such body
  await open({url: new URL('http://127.0.0.1:8080'), copy: false, encode: () => ({body: 1})})
  await open({url: new URL('http://127.0.0.1:8080'), copy: false, encode: () => ({body: file})})
  stop()
  store.close()
  return [await store.link(photo), task?.text ?? '', await reply.text()]
}

declare function useSyncExternalStore<T>(live: (draw: () => void) => () => void, get: () => T): T

export async function signedIn(session: () => Promise<{jwt: string} | undefined>): Promise<number> {
  const store = await open({prefix: 'users/{sub}/', token: async () => (await session())?.jwt})
  const tasks = useSyncExternalStore(store.live, store.list<Task>)
  const done: boolean | undefined = tasks[0].value?.done
  await store.add(`shared/${store.sub}/`, done)
  await store.renewToken()
  await store.flush()
  // @ts-expect-error: a token is a text
  await open({token: session})
  return store.incr(store.prefix + 'visits', 2)
}
