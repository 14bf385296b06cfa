"""Attaches the Raft libraries of etcd and HashiCorp, as programs whose nodes run freely."""
