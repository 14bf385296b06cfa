"""Tries the claims of the model `chubby` on the locks of a real etcd cluster."""
