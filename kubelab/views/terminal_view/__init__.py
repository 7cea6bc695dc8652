"""The terminal widget, which is a front end for `Cluster.terminal_session`.

## Drafts

Until the kernel confirms a save, your browser keeps the text as a draft, which comes back when you
open the file again. If the file has changed, or the draft is from another session and may be
another person's, the editor asks first. A Corefile that you have previewed stays a draft until you
apply it.

The browser also keeps each file's last three saved texts per session, up to 1,000,000 characters in
all, because a kernel's memory or Binder's disk can be lost. It stores them under the server's
address and port, so it does not find them at another address. It stores nothing for `kubectl edit`,
Edit YAML… and `kubelab dashboard`.
"""
