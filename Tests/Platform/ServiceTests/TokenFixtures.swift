/// Keys for tests alone, and tokens that another program has signed with them. Made by Tests/Fixtures/make_tokens.py.
enum TokenFixtures {
    static let secret = "a secret of the test that is at least as long as the longest digest, which has 64 bytes"
    static let rsaPrivate = """
        -----BEGIN PRIVATE KEY-----
        MIIEvAIBADANBgkqhkiG9w0BAQEFAASCBKYwggSiAgEAAoIBAQDAs7YXWzx3dEGT
        LugNZvTBAHBzwCaC+NdZV/W10yC5GYCLQbndo8QerqZF+D1HqJivtHaGdq09O4yS
        hl0l0dzw2pYNsGQXIhFGJLOHWbHI63l40dAh32vBOmWiW386d+xt3zRvt5+ZhQE5
        ftUpCBX4lUsuGvrq6OI94D1JsaAAzDdVBxs1M1Y5jQNSu8YYFQZQMWK+pyDW2vat
        /WKM1khl19CdDFIdyccLQ0G2//ZfYLCiNAa/AZUWAV8zoV6RoSIYuAYY5P8YZW3q
        ACoQC907nT34EWkH+vN9JMnz8F6CTDwdrUB046pm/HrgplNgYxU4xZrW2f5EeJdw
        IUNm3UH7AgMBAAECggEATIJtz0sxsEnvyUTL7JpOnhyTCVom0ESFmBsE2xrG+McH
        0wKXDcl6UiZMrSY5Cm0Fpmlzz8Jp2RB+KSUA8cWnv9dB0ZCRxN+JVTy4LQqvPFNF
        6PMA/Jns+gy6EqLaWngH3r3K33pb+0OkL1RMxNxJgOehsF4U9tTdEu0n2E0Wdont
        NahlbSiLyPnU4QPOKX1pwkcSV1Gv96ErQSG2YBI8nroXCefHt4mhygnHkS/4OJP+
        /+QLTukULbJ7YlnR/ZPf4c7+ynjZamg08azF9+yQwizJQ63htQMylNCBKjrrQ60X
        ISBIxhSQ53yxOgaTPap1NKdmyibpTpIZUmyqpAbGLQKBgQD2L6BoKli4bk/FSuO7
        V0TH+Mo7oDVdkG87o+kWWDzCpFisutaE8uXzJqRdsbt3RBuiH+Dl4IPMptT6nkSf
        K/GJCF2//Uaqg2mP6qoDWiRtNwOVgsAQ46/+or1BPIcVknwZu6Pt/GRupIqnK9R9
        zDMXoAG9Ny61pSZ0gNBcUfB3jwKBgQDIYkUxoy6gg5XFBli/BOtEY+EzrcAMjGAa
        T7sE4lb6hfFYucfzGezU4A4SyagHDZKT2trn+V72mmgbM1NZPwM0eq6r670RED41
        fc6WJy7aSjslZXs+AxRNoTpNXnJdpUnhp21vCa3LNnK+qOwNDiHnPihG5iEzwpyy
        o56YiPW41QKBgGr45O1+QRDatgTXdr8Hu5Zc75sbETU3tm2m2nhgHP7CpNlhUidw
        2CRgjRk9SmUXjh5TVcjtVrfNYkwIC29Si+BsZzguWM9szKjBYeCVAbEHL6J+rvBn
        zyiJFE1NfLEN9qjD1QZrHkTJcIoVTH7hBO5mE3thiAVb3qrO8jq7TA7XAoGATCbc
        ePK045deMZQp4d4ysrjqesNLOvmWBCnMvxxtRaPlhnyD+mUd1gCYGJe+XX/Q9pOz
        oXjpl/oyGjQ1NrN1ulntS7S5E2UC3z1CZ1nYumh/dcTNQ1HUQ3REPebou6H3I+SG
        +C3LeHDmxoJXwtZeGA1NLTSD5bHN7y2zNfDGwUkCgYAb9qmKES8+sSFWxqkGjkc6
        /8vMWZAWBjdYjPs7mYQgdJhEB3oY46cHUsXfaCczj7UEIQZpl25U1p/1333Ge1Ff
        uzc32kMz52f0Heqw+Sb5xitl1yR6EYECUZ4hXsRpM+t+fHtf7jy0DvnhyG2Q+y36
        78lNenFXqZoO67dk9bbz1g==
        -----END PRIVATE KEY-----
        """
    static let rsaPublic = """
        -----BEGIN PUBLIC KEY-----
        MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAwLO2F1s8d3RBky7oDWb0
        wQBwc8AmgvjXWVf1tdMguRmAi0G53aPEHq6mRfg9R6iYr7R2hnatPTuMkoZdJdHc
        8NqWDbBkFyIRRiSzh1mxyOt5eNHQId9rwTplolt/Onfsbd80b7efmYUBOX7VKQgV
        +JVLLhr66ujiPeA9SbGgAMw3VQcbNTNWOY0DUrvGGBUGUDFivqcg1tr2rf1ijNZI
        ZdfQnQxSHcnHC0NBtv/2X2CwojQGvwGVFgFfM6FekaEiGLgGGOT/GGVt6gAqEAvd
        O509+BFpB/rzfSTJ8/Begkw8Ha1AdOOqZvx64KZTYGMVOMWa1tn+RHiXcCFDZt1B
        +wIDAQAB
        -----END PUBLIC KEY-----
        """
    static let p256Private = """
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg58g5CvADOPinFNG4
        D4biIBHmuBhvQNyuU6K8xitWBCehRANCAAQpF4hmh75gc8gp5pY5Vekxss7xO8UE
        MpXjwhMyWpfMzzB/+0nAuMIG5D+tjxf5+7qWKY9fY7WtpO/qhSF26WCL
        -----END PRIVATE KEY-----
        """
    static let p256Public = """
        -----BEGIN PUBLIC KEY-----
        MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEKReIZoe+YHPIKeaWOVXpMbLO8TvF
        BDKV48ITMlqXzM8wf/tJwLjCBuQ/rY8X+fu6limPX2O1raTv6oUhdulgiw==
        -----END PUBLIC KEY-----
        """
    static let p384Private = """
        -----BEGIN PRIVATE KEY-----
        MIG2AgEAMBAGByqGSM49AgEGBSuBBAAiBIGeMIGbAgEBBDC989EJZTmf0g7u4QBU
        lVWzN0qqcCkRnKD6ETfO7BQ1Ti58zVbaukRG9DQizVokizChZANiAATTS9/hsGru
        wQ+11c/w+tbOfCs1aKBIuho8oO+a3+fLUXjfZJ6AsQ0gl5y+FsUCzCX7z15S0cBU
        u2cTlxBpW4WRx96Frfcgg14o4NZ8TUWFhWf3LoZ6ip1RoVTO7N8DBEw=
        -----END PRIVATE KEY-----
        """
    static let p384Public = """
        -----BEGIN PUBLIC KEY-----
        MHYwEAYHKoZIzj0CAQYFK4EEACIDYgAE00vf4bBq7sEPtdXP8PrWznwrNWigSLoa
        PKDvmt/ny1F432SegLENIJecvhbFAswl+89eUtHAVLtnE5cQaVuFkcfeha33IINe
        KODWfE1FhYVn9y6GeoqdUaFUzuzfAwRM
        -----END PUBLIC KEY-----
        """
    static let p521Private = """
        -----BEGIN PRIVATE KEY-----
        MIHuAgEAMBAGByqGSM49AgEGBSuBBAAjBIHWMIHTAgEBBEIBjp3d4I2PJ8dE2aMr
        uywmyZiJzMCY2Dl6p2awVqbe0zkrXs4FaRk8uOzeuOaemGmKj3KSph82tAj+Iqbq
        TSqHmPyhgYkDgYYABABjdCONhoThpqR4y0sWoYl6QdWSk733E++9DMdQHBNMpmFZ
        G7YUe5RF3ypENVZ/65w8U95yYdH3GmQPHGYy/CvHFgHnzGm4cYielUTrICpShsJl
        xIi9fH6wLqvNAXujwAWL6j4Au9/zLQvOPJMRubM+GCe9B2oJ2+St9N3cckkgkRmL
        1g==
        -----END PRIVATE KEY-----
        """
    static let p521Public = """
        -----BEGIN PUBLIC KEY-----
        MIGbMBAGByqGSM49AgEGBSuBBAAjA4GGAAQAY3QjjYaE4aakeMtLFqGJekHVkpO9
        9xPvvQzHUBwTTKZhWRu2FHuURd8qRDVWf+ucPFPecmHR9xpkDxxmMvwrxxYB58xp
        uHGInpVE6yAqUobCZcSIvXx+sC6rzQF7o8AFi+o+ALvf8y0LzjyTEbmzPhgnvQdq
        CdvkrfTd3HJJIJEZi9Y=
        -----END PUBLIC KEY-----
        """
    static let ed25519Private = """
        -----BEGIN PRIVATE KEY-----
        MC4CAQAwBQYDK2VwBCIEIB8bHxdWE3m3nO4tGQF/xpxFgkp3JTAtl2qzuSmgQEni
        -----END PRIVATE KEY-----
        """
    static let ed25519Public = """
        -----BEGIN PUBLIC KEY-----
        MCowBQYDK2VwAyEA5NKdLp0woCBZnxnFRDziHUH97NIX570UBWRIuSh00m0=
        -----END PUBLIC KEY-----
        """
    static let rsaTraditional = """
        -----BEGIN RSA PRIVATE KEY-----
        MIIEogIBAAKCAQEAwLO2F1s8d3RBky7oDWb0wQBwc8AmgvjXWVf1tdMguRmAi0G5
        3aPEHq6mRfg9R6iYr7R2hnatPTuMkoZdJdHc8NqWDbBkFyIRRiSzh1mxyOt5eNHQ
        Id9rwTplolt/Onfsbd80b7efmYUBOX7VKQgV+JVLLhr66ujiPeA9SbGgAMw3VQcb
        NTNWOY0DUrvGGBUGUDFivqcg1tr2rf1ijNZIZdfQnQxSHcnHC0NBtv/2X2CwojQG
        vwGVFgFfM6FekaEiGLgGGOT/GGVt6gAqEAvdO509+BFpB/rzfSTJ8/Begkw8Ha1A
        dOOqZvx64KZTYGMVOMWa1tn+RHiXcCFDZt1B+wIDAQABAoIBAEyCbc9LMbBJ78lE
        y+yaTp4ckwlaJtBEhZgbBNsaxvjHB9MClw3JelImTK0mOQptBaZpc8/CadkQfikl
        APHFp7/XQdGQkcTfiVU8uC0KrzxTRejzAPyZ7PoMuhKi2lp4B969yt96W/tDpC9U
        TMTcSYDnobBeFPbU3RLtJ9hNFnaJ7TWoZW0oi8j51OEDzil9acJHEldRr/ehK0Eh
        tmASPJ66Fwnnx7eJocoJx5Ev+DiT/v/kC07pFC2ye2JZ0f2T3+HO/sp42WpoNPGs
        xffskMIsyUOt4bUDMpTQgSo660OtFyEgSMYUkOd8sToGkz2qdTSnZsom6U6SGVJs
        qqQGxi0CgYEA9i+gaCpYuG5PxUrju1dEx/jKO6A1XZBvO6PpFlg8wqRYrLrWhPLl
        8yakXbG7d0Qboh/g5eCDzKbU+p5EnyvxiQhdv/1GqoNpj+qqA1okbTcDlYLAEOOv
        /qK9QTyHFZJ8Gbuj7fxkbqSKpyvUfcwzF6ABvTcutaUmdIDQXFHwd48CgYEAyGJF
        MaMuoIOVxQZYvwTrRGPhM63ADIxgGk+7BOJW+oXxWLnH8xns1OAOEsmoBw2Sk9ra
        5/le9ppoGzNTWT8DNHquq+u9ERA+NX3Olicu2ko7JWV7PgMUTaE6TV5yXaVJ4adt
        bwmtyzZyvqjsDQ4h5z4oRuYhM8KcsqOemIj1uNUCgYBq+OTtfkEQ2rYE13a/B7uW
        XO+bGxE1N7Ztptp4YBz+wqTZYVIncNgkYI0ZPUplF44eU1XI7Va3zWJMCAtvUovg
        bGc4LljPbMyowWHglQGxBy+ifq7wZ88oiRRNTXyxDfaow9UGax5EyXCKFUx+4QTu
        ZhN7YYgFW96qzvI6u0wO1wKBgEwm3HjytOOXXjGUKeHeMrK46nrDSzr5lgQpzL8c
        bUWj5YZ8g/plHdYAmBiXvl1/0PaTs6F46Zf6Mho0NTazdbpZ7Uu0uRNlAt89QmdZ
        2Lpof3XEzUNR1EN0RD3m6Luh9yPkhvgty3hw5saCV8LWXhgNTS00g+Wxze8tszXw
        xsFJAoGAG/apihEvPrEhVsapBo5HOv/LzFmQFgY3WIz7O5mEIHSYRAd6GOOnB1LF
        32gnM4+1BCEGaZduVNaf9d99xntRX7s3N9pDM+dn9B3qsPkm+cYrZdckehGBAlGe
        IV7EaTPrfnx7X+48tA754chtkPst+u/JTXpxV6maDuu3ZPW289Y=
        -----END RSA PRIVATE KEY-----
        """
    static let rsaPublicTraditional = """
        -----BEGIN RSA PUBLIC KEY-----
        MIIBCgKCAQEAwLO2F1s8d3RBky7oDWb0wQBwc8AmgvjXWVf1tdMguRmAi0G53aPE
        Hq6mRfg9R6iYr7R2hnatPTuMkoZdJdHc8NqWDbBkFyIRRiSzh1mxyOt5eNHQId9r
        wTplolt/Onfsbd80b7efmYUBOX7VKQgV+JVLLhr66ujiPeA9SbGgAMw3VQcbNTNW
        OY0DUrvGGBUGUDFivqcg1tr2rf1ijNZIZdfQnQxSHcnHC0NBtv/2X2CwojQGvwGV
        FgFfM6FekaEiGLgGGOT/GGVt6gAqEAvdO509+BFpB/rzfSTJ8/Begkw8Ha1AdOOq
        Zvx64KZTYGMVOMWa1tn+RHiXcCFDZt1B+wIDAQAB
        -----END RSA PUBLIC KEY-----
        """
    static let rsaCertificate = """
        -----BEGIN CERTIFICATE-----
        MIICnTCCAYWgAwIBAgIBATANBgkqhkiG9w0BAQsFADARMQ8wDQYDVQQDDAZ0b2tl
        bnMwIBcNMjYwMTAxMDAwMDAwWhgPMjEyNTEyMDgwMDAwMDBaMBExDzANBgNVBAMM
        BnRva2VuczCCASIwDQYJKoZIhvcNAQEBBQADggEPADCCAQoCggEBAMCzthdbPHd0
        QZMu6A1m9MEAcHPAJoL411lX9bXTILkZgItBud2jxB6upkX4PUeomK+0doZ2rT07
        jJKGXSXR3PDalg2wZBciEUYks4dZscjreXjR0CHfa8E6ZaJbfzp37G3fNG+3n5mF
        ATl+1SkIFfiVSy4a+uro4j3gPUmxoADMN1UHGzUzVjmNA1K7xhgVBlAxYr6nINba
        9q39YozWSGXX0J0MUh3JxwtDQbb/9l9gsKI0Br8BlRYBXzOhXpGhIhi4Bhjk/xhl
        beoAKhAL3TudPfgRaQf6830kyfPwXoJMPB2tQHTjqmb8euCmU2BjFTjFmtbZ/kR4
        l3AhQ2bdQfsCAwEAATANBgkqhkiG9w0BAQsFAAOCAQEAhuTKTYbsxDmppvFPyzsY
        3bYCxNQH08nQ19CGdRk5ePt9HbQWcU6BQVjJDlNsVNUK9qUT4rdIAOkRL2nALGT/
        dzJ4BN5hJDg5mCj9mOcVGSq3ChtSbkp7ZY7jm5xlU2ovCAl3RbuyCYHRw22Raoeq
        g/nISrBrGnx7Gwx2gvxxQiTmX2g7fSwyMIL1fgRwZF9ojY7xroddydHCPzbEL5nA
        lbk+dT+zx/c6rRvyg9ubjr/q+I6Am3tSEoPzC2cw6vnaUrOh1rDiRTQuoT5ecmnG
        95om0CFYatXiclWMDsATHkEc9NUB+Dq370PyXy7ImtdN2qv1KEoMnF7KK+w4TMqW
        ig==
        -----END CERTIFICATE-----
        """
    static let rsaEncrypted = """
        -----BEGIN ENCRYPTED PRIVATE KEY-----
        MIIFNTBfBgkqhkiG9w0BBQ0wUjAxBgkqhkiG9w0BBQwwJAQQC827f4eniUFfBEDu
        2MCuVwICCAAwDAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEGRo6Dyfzf+OhtWP
        Pzz/HZgEggTQ4baREkFPHO/Qf/vBA8f/vVO/H63MsWhpCJluUNtdVJu8DKbYlqey
        Lcs43JoZDeETYO4zZEa2tSJKy2Y/nnjegBhCSW36MNeYmrPhjsG/d1nXw9oHiWEd
        53w43/vtsWSQ3/alb9JXci3EJzJ4Cm0ppvazOTs3P9I0E3l8UtKHMlbpcUgTPviQ
        kJkCdti+XuaYyr2Onca0tCPh+J9gU2PjEf0see9xr09nIMDqpL3Mg5SKOfQn5vtZ
        qkIacclB5ZYUiRq7xInRWwUjCCMg5VTOStSiIb9pQbHqqqkDOR5ufXzvgzoIXe6b
        e/F7CimRMnrsRaToGjDrgvCQCpGBRyqvRhfoMajb5aN+vWxkYKNACfmJPa4jFqTg
        okoCRKd7xCgTu7ZFO7nQqznNvaC+PkyTm0JEQ4rFL/g9PJoisnDsn+jfsg9kxNRL
        FH0Eq4GMqeOOmaPAL64ib9mMHmIm3WRbJ8iDBJjCJILzztZUKEoyyIngL6Kt/6tl
        lGruSsi8o1z1aOjKYIaZ29tc8flHfZXxqirP1ZoG+J+UwX68EnLOiWaLdfSHoEZG
        Y29t4R3JHFBspuEUidf+MxTka0RSPZ2WIwmA6INy4lfd3CmeTfM+lUx3BF5u1IYO
        +XEKXevciX/FlzEu2ZpQ17bqvsk8/bsoRKII0YiCD32AJ4ZIY8ep4eoXRtbykNw+
        d0oRdmkQXGGqL1BoRPDRRUNDESGk9MGM6mDxszRMVFbPLGvI9gVdllqZTBFh0nPa
        wnJelKgi9mGz6gOeVWM7vDPQA2Rezd6LmT1V1jswHM7PEgn1z/GjN2wt+gV9h6L0
        fBrR6vf2MUG1ZRvm0ESJWNnreBLYV0tpix7/kvVrVR+nWZreUZPhMVsvlDJZRcv7
        TyCnKQn+J6Bh1xpK1eB3JceXsa9PNt/eDNTT+jlpgwhTiU59IyUFoJNNr2Sq4lxM
        LPf+11sW2jBOj8lMFNoVuSiLr2edgyO/gz+f/DNNY/A+nDaKlu4j1whVTMfLGwdk
        9pZbeO1Vv17u4W9ghw43zHdLS7fdw7ffxsgjyh8Oc/aGjob5PTieQ7UruSf65Mg8
        R7mg0W0WOnWO/gNoYkh7q8JAT/FE/MsCwwPDJgTTpuqrLEAdAS/wUsalP2E2sybo
        o3waOltUQmuIEoLRoYhhqhrl4anxXHd+P3KD2+Hf+4gV9l37oiKXBVE8t6KIOcvN
        vsw+i9hBuGoSZbpmFQ+siUCrhBK71Qut9bRjGJt1o2KpGNXfxm2vGlu6P+VfjBYl
        KSptwFx/DuGpzTG6cgaGAKwUT+Ivulm03o40wbTjMLMrDUE/ARQYuKCvHJc6eS8+
        a30273igfY1KHq/XJaLeao6t1K0TuT6YuQmrHLM95aLj3b3rziVQJT6QzaN97wpT
        4jfKR75RU2/+PZeiqf7UMTjGl3XQghDvG2YDamjHLbmUgM5PUlj5gKei6JmkS1zz
        p8B3sjWwHvxRQhmhiZ8fJwgcca2fVwLOrs2Cxfvs6yRaOZbsEWUfiJMonOOD8H3W
        f4ou33mWIRgICAi47LTEB22Axadl30F5OatQLDxBVSiWfv+jXiY9LBpFEq4d3mwT
        ysiWBI8tlsE2A2gbGUsnHFl091JJq+lwwUM2zHBVQUOVSjAvtmyIjTk=
        -----END ENCRYPTED PRIVATE KEY-----
        """
    static let p256Traditional = """
        -----BEGIN EC PARAMETERS-----
        BggqhkjOPQMBBw==
        -----END EC PARAMETERS-----
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIOfIOQrwAzj4pxTRuA+G4iAR5rgYb0DcrlOivMYrVgQnoAoGCCqGSM49
        AwEHoUQDQgAEKReIZoe+YHPIKeaWOVXpMbLO8TvFBDKV48ITMlqXzM8wf/tJwLjC
        BuQ/rY8X+fu6limPX2O1raTv6oUhdulgiw==
        -----END EC PRIVATE KEY-----
        """
    /// By method; of alice, with revision 7, until 2,000,000,000 seconds after 1970.
    static let tokens = [
        "RS256":
            "eyJhbGciOiJSUzI1NiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.OSeHqQ70h0XUUEIv1tFGJydvWxRygLV-ySBSkrY5ilWqUK_RuQ8A_esvD2GLKkD6tWoy3Xu_upsl1oFKbduV95u8CXdoKWIcIP7tFN3Ofn_XW4sl-JgqsfXOIWEYJGC2V8LoEPVrl9ZT2gMhFNbHAawQWnXzfdHQDVIcxMWF-ze2tjo9nuKkPvLSY48-ZZh3jBKh-JqpbFTGIrKmA_1Mk3y9YZmxbyYht8aT_xzZon-oilyEskzLdpLlxQkAjqpK5lIEt0yx797NB7iGM20ZKnOJywR_vmYPynmiS12PusKoEdRA9Ai6xrvqCpW_HcKZeOJiocqNOFKGLFyS5E8j5Q",
        "RS384":
            "eyJhbGciOiJSUzM4NCIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.R_3I_Bje4cuIEwml6j11HdevaiDSLu-yzTQAwUW_pjvhw7Z9ac0Ku5EJZQJmHGQV4x7QzyJ01c6jr9bTJe3F63VVhZ8vHSWaDQKGF3tb80X0f2gQRVSSuwNl35rSvV5jXPBy4Q39I18QwULO3q6yvL4OQvwb0OIcz5DIQXsBXPpZT0UnZGWfl98DSQJiHFi_6QMYVjdvgZb5GITLsaBOEkvPYNpAbR5soeTF6ont3erpayi-4JHYstV_wcsRHV42zgKngqEoDuslSFSsjf4hWT7o_YkA_jbwRBP4GEJDGtkG-KLw43V7-qRRcsLPlxawLHiNnMLm9Rz3Gi2xoBWEcg",
        "RS512":
            "eyJhbGciOiJSUzUxMiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.T8g-Ntiu8qGKol4a-z769dp-yn8MFhrYcGQEP8TUAgOPcKCx1C-syGyUhgfOXJFcWC_hBnTlE-B4xd35Wrky92HgIiIFEzz-j3D6bxOHkzlAAeKgqCGpCZ7YpH07IFrDk31S5qwuQvBexYjWmK9cuP9ZBacuO0VgiPnZ5VjgW8M2iK7fLmATBOK2rj9Eee--FBFxrQoAEyctwG8cwh0EDq5reulSRrgEXxCF1Ag6aO-GcG5hIJgfVpIlvcuc6omvKqEnvv8FTWrSzEzq107-r4T_dDV548ZMkDamrhVWEh-NkaLAZMBqVsW0Pjo5Fwcej6A_gLqfcquQTzPBpGpQRg",
        "PS256":
            "eyJhbGciOiJQUzI1NiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.FL9MwQvE_HNKp7o9sccDjNg6tjL2WoeydnroksMr5lrtoaWxsXCeZG10usFkEY_u1pWwJvaUvvaXZ5oa6rSgJdLKjyBHtNoQ3ncnHwtx-aAy_DcUdwc2yZFunyKcS-x3jarS9w15iuETiNJFlr7bR_m_ewYTRJGIWKHT0812I0-x23EV5xkjYFKJ5uX64rNlWdWtNPpukSoMxNU8QdyRZqDANbLauH51_8VigiurRNHH2oGaV7hASp3T44Mce-a62E03BonJrKkDPm5Vk0Fgbe9B33etDWUmOY2s3DcVEtQiPPvT67CHRq30jGNd7IvXZlxMHoQDdjvzvzqMVsB5Ug",
        "PS384":
            "eyJhbGciOiJQUzM4NCIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.F52VuKSj_GKv-x4Gj-acDuKJ8cb3uwtmWuR8ZaA_ab_8F4mlHRBBKGKZc5GLDFWE2egrvU89sRWmfpSvGp3aulKKExSL7SRh_F0o5vn8xcYv2KlMV_lgEngJzfOBp7QcHXHaxAj0d1rKPugXsUOVlOzFDbo42t3aPt57TSfPwK6htihyup1TGjU8UVER3yMvVYoYgfrF3jJVcl3CbfUkXX31Z5YjD8FrpecOdPWCKkrCqNpQK4Pk70eEyXZrLKd4vE7aveFQyQrQgWhTcdW_HHYRRv-t1x4T4I8sNWKeIWldHF2gUIOCYRscz1a-J1pCZrOARLXEWyriVWlDX2iY7Q",
        "PS512":
            "eyJhbGciOiJQUzUxMiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.h0StvFPCoW9vZ7v8wuk96dnNTTcyRAZOLAwVuVQxmsng9j1p9G-4-OzXUGWIgz6WOkEefxZEq9vssunmvayLF4NbI8PJDqV_-n72m9dKYVsJWvhXft4aiT-MKruYnP-0s2srZOgN9pTmxrCq6IjiHEctW1Sr-RMLj6lBF-HT2n6w-RX9UT_Xpi2e0e96TrmHeGIBopSQf7TZc9e5oKqpHgkHpb3UlgBCexSEhcg_7M4t1MKukcF0m9dq6QiMOx253przvZZ8sR1D1O0zgwyzSfv3-IQVqLDpq9srRHmgaZQDiQhW_t4JSsXzTz_MmEFf27i5_7qKuqZ1DwG-CbvkYg",
        "ES256":
            "eyJhbGciOiJFUzI1NiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.r9WU_FwEkdBddPWMDkTnePKhgOYItF99xHejMx9HUkmzse36mT2YULYcHDUdWmyv89XOtJmw5i1xYOFjrzFITw",
        "ES384":
            "eyJhbGciOiJFUzM4NCIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.qBIDWwhE7TXULPM3InFHMq_PSrrgc_VUbgVKLeJJU_FJfntaEL63rSsMOFVlwpv5YVnICb-_kb4aPpA1NK5s_ZAiLptUp8qIoTBOh5Tey2xJwAE3HlF2v-njbGAIds39",
        "ES512":
            "eyJhbGciOiJFUzUxMiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.APEXZ8ISAO1T9n2AQtVRxVGndeZZJHRtX7AwpOrhVNW79ZzDnXYyrec1ajhlkL7br1kk0IMgpl3MRGG0BM2SpKUuANtF_mup7LacbDs-AxnEHkKyhbmdD3Z3tU8P_MLFFUBMYhI2auPW5bBFVjrR09kKy954776Zk5GlB-UWwm6M1Ufw",
        "EdDSA":
            "eyJhbGciOiJFZERTQSIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.EeWHcxo-ONadxp4N0Bp19A3p1K2I7oJr2iyosa5l8n0ewQE954uFx4MqK0EWmiZKzOlxzhc-5RbiOmCIXT-LAg",
        "HS256":
            "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.iB6iZ7yF9ce59D7sfzJKj61BPMbSgKI7ZF6VqbAsntw",
        "HS384":
            "eyJhbGciOiJIUzM4NCIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0._mw5VcYCDVSMOFYknROOJsHWZCv1WGH13VlOMXxGh6gZcEGG2pm9M2P6ogpRAIbe",
        "HS512":
            "eyJhbGciOiJIUzUxMiIsInR5cCI6IkpXVCJ9.eyJ1c2VybmFtZSI6ImFsaWNlIiwicmV2aXNpb24iOjcsImV4cCI6MjAwMDAwMDAwMH0.16KYmBoeuFJgACkOJecxfkq6cOtdRZvtFU7wNwx6ycfeRAIEN6a6jpl7xT8emLg7iciTKV31HLfqfCwvy8DWTQ",
    ]
}
