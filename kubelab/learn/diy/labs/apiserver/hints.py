"""The hints of the API server lab, one for each rule."""

STORE = "The store is the only source of truth, so ask it in every request."
READ = (
    "get and list only read. They return every stored object unchanged and in the store's "
    "order, with its record's revision as its resourceVersion."
)
RESPONSE = (
    "Return the object with the revision of its record as its resourceVersion. After a write, "
    "that is the revision that put returned."
)
STATUS = "Return an error only if you have written nothing."
WRITE = "Store the object that the client sent, unchanged."
CREATE = (
    "create returns 409 exactly if the key exists. Pass expected=0, so that the store checks "
    "this at the moment of the write."
)
UPDATE = (
    "update succeeds exactly if the stored object is still at the client's version. Pass that "
    "version as expected=, because another request can run between a read and a write."
)
NOT_FOUND = (
    "delete returns 404 if the object does not exist, even if it disappears during the request."
)
RETRY = (
    "If a write in delete conflicts with another, read the object again and retry, however "
    "often that happens."
)
CONDITION = (
    "The object can change after delete has read it, so pass its revision as expected= to the "
    "write."
)
REMOVE = (
    "Remove an object as soon as it is marked, has a grace period of 0 and has no finalizers. "
    "Either a delete or an update can bring that about."
)
WAIT = "An object stays until it has both a grace period of 0 and no finalizers."
MARK = (
    "Set deletionTimestamp and deletionGracePeriodSeconds. If they are already set, each keeps "
    "the smaller of its old and new values, even if that is 0."
)
ADDED = "A watcher gets ADDED when an object starts to match, whether it is new or has changed."
MODIFIED = (
    "A watcher gets MODIFIED for any change to an object that matches both before and after it."
)
DELETED = (
    "A watcher gets DELETED when an object stops matching, whether it was removed or has changed."
)
NO_EVENT = (
    "A watcher hears nothing about an object that matches neither before nor after the change."
)
