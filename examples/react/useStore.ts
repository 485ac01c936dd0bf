// SPDX-License-Identifier: MIT
// A React hook that keeps a store open while its component is mounted:
//
//     const {store, items, status} = useStore<string>({url, prefix: 'todo/', token})
import {open} from 'aryavarth'
import type {Item, Store, Token} from 'aryavarth'
import {useEffect, useRef, useState} from 'react'

export interface StoreOptions {
  url: string
  prefix: string
  /** Gives the user's JWT. It may be a new function at each render. */
  token?: () => Token | Promise<Token>
}

export interface StoreState<T> {
  /** For writes. Undefined until the store is open. */
  store?: Store
  items: Item<T>[]
  /** "Opening", "Not open: " and the reason, or the store's status, such as "Live". */
  status: string
  /** Why the last attempt to open the store has failed. The hook tries again. */
  error?: Error
}

const OPENING: StoreState<never> = {items: [], status: 'Opening'}

/** Opens a store, with exponential backoff, and shows each state. Returns a function to close. */
function connect<T>(options: StoreOptions, show: (state: StoreState<T>) => void): () => void {
  let isClosed = false
  let cleanUp = () => {}

  function follow(store: Store) {
    if (isClosed) return store.close() // open() cannot be cancelled, so it may resolve late.
    const unsubscribe = store.live(() => show({store, items: store.list(), status: store.status}))
    cleanUp = () => {
      unsubscribe()
      store.close()
    }
  }

  function tryToOpen(attempt: number) {
    open(options).then(follow, cause => {
      if (isClosed) return
      const error = cause instanceof Error ? cause : new Error(String(cause))
      show({items: [], status: `Not open: ${error.message}`, error})
      const timer = setTimeout(() => tryToOpen(attempt + 1), Math.min(500 * 2 ** attempt, 10000))
      cleanUp = () => clearTimeout(timer)
    })
  }

  tryToOpen(0)
  return () => {
    isClosed = true
    cleanUp()
  }
}

export function useStore<T = unknown>({url, prefix, token}: StoreOptions): StoreState<T> {
  const [shown, setShown] = useState<{url: string; prefix: string; state: StoreState<T>}>()

  // The store calls the latest function, so a new one does not reopen the store.
  const latestToken = useRef(token)
  useEffect(() => {
    latestToken.current = token
  })
  const hasToken = token !== undefined

  useEffect(() => {
    const options = {url, prefix, token: hasToken ? () => latestToken.current?.() : undefined}
    const close = connect<T>(options, state => setShown({url, prefix, state}))
    return () => {
      close()
      setShown(undefined)
    }
  }, [url, prefix, hasToken])

  // A render with a new prefix comes before its effect, and must not show the old keys.
  return shown?.url === url && shown.prefix === prefix ? shown.state : OPENING
}
