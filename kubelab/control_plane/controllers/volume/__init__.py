"""The controllers that provision, bind, attach, expand and protect volumes."""
