"""Say what to do about a manifest or a command that kubectl has refused.

The errors themselves stay as Kubernetes words them, and nothing here decides whether a manifest is
valid. Each advice can be read without its error.

A remedy appears in the editor, after a typed kubectl command, and from Check in a task with
manifests. After a script, the views' ending has it. Remedies for a field's name, place and type
come from the schema of the built-in kinds, so for an unknown field of a custom resource, the editor
can only mark the line.

`fields` pairs a document with its schema. `lines` repairs indentation and punctuation, `header`
the apiVersion and kind, `placement` unknown fields, and `shapes` values of the wrong type.
`refusals` covers what fits the schema but fails validation. `arguments` covers the words and
flags of a command, `targets` the objects that it names, and `patches` the text of `kubectl patch`.

See also: `kubelab/RECIPES.md`.
"""
