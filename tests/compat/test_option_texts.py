"""Learners' notebooks may answer a question with an option's released wording."""

from kubelab._compat.option_texts import OLD_OPTION_TEXTS
from kubelab.learn.exercises import lookup, session


def test_the_old_text_of_an_option_still_selects_it():
    assert OLD_OPTION_TEXTS
    for question_id, texts in OLD_OPTION_TEXTS.items():
        question = lookup.find_by_id(question_id)
        for key, text in texts.items():
            assert session._match_option(question, text).key == key, (question_id, text)
