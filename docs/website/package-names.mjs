// For typedoc: modules are called as one imports them, not as they lie in the repository.
import { Converter } from 'typedoc'

export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const module of project.children ?? []) {
      const [, name] = /([^/]+)\/src$/.exec(module.name) ?? []
      if (name) module.name = `@hearsay/${name}`
    }
  })
}
